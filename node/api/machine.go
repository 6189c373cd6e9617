package api

import (
	"context"
	"net"
	"net/http"
	"strconv"

	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// machineHandlers serve the API routes that act on this machine: init, leave, connect, backup, recover and stop.
type machineHandlers struct {
	machine Machine
	process Process // nil if the node runs inside another lanjobs command
}

var errNoProcess = task.NewProblem(task.ErrNotFound, "this node runs inside another lanjobs command and has no process of its own", "")

// init answers POST /v1/init: it creates a cluster with this machine as its first member.
func (h *machineHandlers) init(ctx context.Context, q *request, b apitype.InitBody) (*encoded[apitype.InitView], error) {
	if !view.PlainName(b.Cluster) {
		return nil, badName("cluster", b.Cluster, "home")
	}
	_, port, _ := net.SplitHostPort(b.Listen)
	if n, err := strconv.ParseUint(port, 10, 16); b.Listen != "" && (err != nil || n == 0) {
		return nil, view.Invalid("the listen address "+view.Quote(b.Listen)+" is not ADDR:PORT", "for example 0.0.0.0:7420")
	}
	out, err := h.machine.Init(ctx, b, q.By)
	if err != nil {
		return nil, err
	}
	return encode(http.StatusCreated, out)
}

// leave answers POST /v1/leave: this machine leaves its cluster.
func (h *machineHandlers) leave(ctx context.Context, q *request, b apitype.LeaveBody) (*apitype.None, error) {
	return &apitype.None{}, h.machine.Leave(ctx, b, q.By)
}

// connect answers POST /v1/connect.
func (h *machineHandlers) connect(ctx context.Context, _ *request, b apitype.ConnectBody) (*apitype.ConnectView, error) {
	return h.machine.Connect(ctx, b)
}

// showProcess answers GET /v1/process.
func (h *machineHandlers) showProcess(context.Context, *request) (*apitype.ProcessView, error) {
	if h.process == nil {
		return nil, errNoProcess
	}
	return new(h.process.Process()), nil
}

// handOver answers POST /v1/process/handover.
func (h *machineHandlers) handOver(ctx context.Context, _ *request) (*apitype.ProcessView, error) {
	if h.process == nil {
		return nil, errNoProcess
	}
	return new(h.process.Process()), h.process.HandOver(ctx)
}

// stop answers POST /v1/process/stop. The node gives back its work, transfers leadership, and exits.
func (h *machineHandlers) stop(_ context.Context, _ *request, b apitype.StopBody) (*apitype.ProcessView, error) {
	if h.process == nil {
		return nil, errNoProcess
	}
	v := h.process.Process()
	h.process.Stop(b)
	return &v, nil
}

// backup answers GET /v1/backup. The backup contains the key of the certificate authority, so it is served only to local callers.
func (h *machineHandlers) backup(ctx context.Context, q *request) (*encoded[apitype.Bytes], error) {
	if transport.PeerFrom(q.http.Context()) != "" {
		return nil, task.NewProblem(task.ErrNotAllowed, "a backup holds the cluster's key and is made only on the machine itself, by its owner.", "On that machine, run: "+paste.Command("lanjobs backup save"))
	}
	data, err := h.machine.Backup(ctx)
	return encodeBytes(typeBytes, data), err
}

// survey answers GET /v1/recover.
func (h *machineHandlers) survey(ctx context.Context, _ *request) (*apitype.RecoverView, error) {
	return h.machine.Survey(ctx)
}

// recover answers POST /v1/recover.
func (h *machineHandlers) recover(ctx context.Context, q *request, b apitype.RecoverBody) (*apitype.RecoverView, error) {
	return h.machine.Recover(ctx, b, q.By)
}
