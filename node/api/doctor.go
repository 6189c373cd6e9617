package api

import (
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
)

// Doctor checks this machine and its connections to the others. It may take some seconds.
type Doctor interface {
	Doctor(ctx context.Context) *task.DoctorView
}

// doctorHandlers run the doctor's checks on this machine and on other members.
type doctorHandlers struct {
	local Doctor // nil = no checks
	self  task.NodeID
	name  string // of this machine, for people
	clock task.Clock
	log   *slog.Logger
	peers transport.Caller
}

const (
	doctorWait = 30 * time.Second // how long another machine may take for its checks
	maxDoctors = 64               // machines of one request
)

// examineAll answers POST /v1/doctor. A machine that does not answer is in the list as silent.
func (h *doctorHandlers) examineAll(ctx context.Context, q *request, b transport.DoctorBody) (*reply, error) {
	if h.local == nil {
		return nil, errNoProcess()
	}
	if len(b.Nodes) > maxDoctors {
		return nil, view.Invalid(fmt.Sprintf("%d machines are more than %d", len(b.Nodes), maxDoctors), "")
	}
	if len(b.Nodes) == 0 {
		b.Nodes = []task.NodeID{h.self}
	}
	out := task.List[*task.DoctorView]{Kind: "DoctorList", Items: make([]*task.DoctorView, len(b.Nodes))}
	var all sync.WaitGroup
	for i, id := range b.Nodes {
		all.Go(func() { out.Items[i] = h.examine(ctx, id) })
	}
	all.Wait()
	return ok(out, nil)
}

func (h *doctorHandlers) examine(ctx context.Context, id task.NodeID) (v *task.DoctorView) {
	defer func() { // net/http does not recover panics in this goroutine
		if p := recover(); p != nil {
			h.log.Error("internal error while checking a machine", "node", id, "panic", p, "stack", string(debug.Stack()))
			v = &task.DoctorView{Node: id, Silent: true, Why: "internal error in lanjobs; the log of " + h.name + " describes it", Findings: []task.Finding{}}
		}
	}()
	if id == h.self {
		return h.local.Doctor(ctx)
	}
	bound, cancel := transport.WithTimeout(ctx, h.clock, doctorWait)
	defer cancel()
	var r transport.DoctorReply
	if err := h.peers.Call(bound, id, transport.MethodDoctor, &transport.DoctorRequest{}, &r); err != nil {
		return &task.DoctorView{Node: id, Silent: true, Why: err.Error(), Findings: []task.Finding{}}
	}
	return &r.View
}
