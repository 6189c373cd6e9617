package api

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strconv"

	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
)

// machineHandlers answer the routes by which this machine makes, leaves, saves and recovers a cluster.
type machineHandlers struct{ machine Machine }

// init answers POST /v1/init: a this-machine-only node becomes the first member of a cluster.
func (h *machineHandlers) init(ctx context.Context, q *request, b transport.InitBody) (*reply, error) {
	if !view.PlainName(b.Cluster) {
		return nil, view.Invalid("the cluster name "+view.Quote(b.Cluster)+" is not allowed", fmt.Sprintf("a-z, 0-9 and -, at most %d characters, as in home", task.MaxNameLength))
	}
	if err := listenAddress(b.Listen); err != nil {
		return nil, err
	}
	view, err := h.machine.Init(ctx, b, q.by)
	if err != nil {
		return nil, err
	}
	return jsonReply(http.StatusCreated, view)
}

// listenAddress checks ADDR:PORT; an empty address means the node's own setting.
func listenAddress(s string) error {
	if s == "" {
		return nil
	}
	_, port, err := net.SplitHostPort(s)
	if n, e := strconv.Atoi(port); err != nil || e != nil || n < 1 || n > 65535 {
		return view.Invalid("listen "+view.Quote(s)+" is not ADDR:PORT", "as in 0.0.0.0:7420")
	}
	return nil
}

// leave answers POST /v1/leave: this machine leaves its cluster.
func (h *machineHandlers) leave(ctx context.Context, q *request, b transport.LeaveBody) (*reply, error) {
	return ok(struct{}{}, h.machine.Leave(ctx, b, q.by))
}

// Process is the process of this node.
type Process interface {
	Process() transport.ProcessView
	// Stop begins an orderly shutdown of the node, shortly after it returns. A node that stays off gives its vote away first.
	Stop(staysOff bool)
}

// processHandlers answer the routes of this node's process.
type processHandlers struct{ process Process } // nil if the node is embedded in a command

func errNoProcess() error {
	return task.NewProblem(task.ErrNotFound, "the node here has no process of its own", "")
}

// get answers GET /v1/process.
func (h *processHandlers) get(context.Context, *request) (*reply, error) {
	if h.process == nil {
		return nil, errNoProcess()
	}
	return ok(h.process.Process(), nil)
}

// stop answers POST /v1/process/stop: work is given back, leadership handed over, then the process ends.
func (h *processHandlers) stop(_ context.Context, _ *request, b transport.StopBody) (*reply, error) {
	if h.process == nil {
		return nil, errNoProcess()
	}
	v := h.process.Process()
	h.process.Stop(b.StaysOff)
	return ok(v, nil)
}

// backup answers GET /v1/backup. The backup contains the key of the certificate authority, so it is served only to local callers.
func (h *machineHandlers) backup(ctx context.Context, q *request) (*reply, error) {
	if transport.PeerFrom(q.http.Context()) != "" {
		return nil, task.NewProblem(task.ErrNotAllowed, "a backup holds the cluster's key and is made only on the machine itself, by its owner.", "There: lanjobs backup save")
	}
	data, err := h.machine.Backup(ctx)
	if err != nil {
		return nil, err
	}
	rep := textReply(data)
	rep.set("Content-Type", "application/octet-stream")
	return rep, nil
}

// survey answers GET /v1/recover.
func (h *machineHandlers) survey(ctx context.Context, _ *request) (*reply, error) {
	return ok(h.machine.Survey(ctx))
}

// recover answers POST /v1/recover.
func (h *machineHandlers) recover(ctx context.Context, q *request, b transport.RecoverBody) (*reply, error) {
	return ok(h.machine.Recover(ctx, b, q.by))
}
