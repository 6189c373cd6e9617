package api

import (
	"context"
	"fmt"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/names"
	"lanjobs/transport"
)

// queueHandlers answer the routes of queues.
type queueHandlers struct{ ledger ledgerAccess }

// list answers GET /v1/queues, by name; it has few items and no pages.
func (h *queueHandlers) list(_ context.Context, q *request) (*reply, error) {
	out := task.List[task.QueueView]{Kind: "QueueList", Items: []task.QueueView{}}
	h.ledger.look(q, func(v *view.View) {
		out.Index = v.Index
		for _, qu := range v.Queues {
			out.Items = append(out.Items, v.QueueView(qu))
		}
	})
	return ok(out, nil)
}

// get answers GET /v1/queues/{ref}.
func (h *queueHandlers) get(_ context.Context, q *request) (*reply, error) {
	var out task.QueueView
	err := find(h.ledger.look, q, view.FindQueue, func(v *view.View, qu *fsm.Queue) error { out = v.QueueView(qu); return nil })
	return ok(out, err)
}

// set answers PATCH /v1/queues/{ref}: it creates the queue, or updates the fields given in the body.
func (h *queueHandlers) set(ctx context.Context, q *request, b transport.QueueBody) (*reply, error) {
	name := q.value("ref")
	c := &fsm.SetQueue{Name: name, Max: b.Max, Paused: b.Paused, Balance: b.Balance, By: q.by, RequestID: q.id}
	switch {
	case !view.PlainName(name):
		return nil, view.Invalid("the queue name "+view.Quote(name)+" "+names.Fault(name), fmt.Sprintf("a-z, 0-9 and -, at most %d characters, for example video", task.MaxNameLength))
	case b.Max != nil && (*b.Max < 0 || *b.Max > task.MaxShards):
		return nil, view.Invalid(fmt.Sprintf("max %d is not from 0 (no limit) to %d", *b.Max, task.MaxShards), "")
	case b.Balance != nil && !b.Balance.Known():
		return nil, unknownBalance(*b.Balance)
	}
	if _, err := h.ledger.propose(ctx, c); err != nil {
		return nil, err
	}
	return h.get(ctx, q)
}

func unknownBalance(b task.Balance) error {
	var names []string
	for _, known := range task.Balances {
		names = append(names, string(known))
	}
	hint := "one of " + strings.Join(names, ", ")
	if near := task.Nearest(names, string(b)); near != "" {
		hint = fmt.Sprintf("Did you mean %q?", near)
	}
	return view.Invalid("balance "+view.Quote(string(b))+" is not known", hint)
}

// pause makes the handler of POST /v1/queues/{ref}/pause, or of resume. Running shards go on; no other shard of the queue's jobs starts.
func (h *queueHandlers) pause(paused bool) handler {
	return func(ctx context.Context, q *request) (*reply, error) {
		err := change(ctx, h.ledger, q, view.FindQueue, func(_ *view.View, qu *fsm.Queue) (fsm.Command, error) {
			return &fsm.SetQueue{Name: qu.Name, Paused: &paused, By: q.by, RequestID: q.id}, nil
		})
		if err != nil {
			return nil, err
		}
		return h.get(ctx, q)
	}
}

// remove answers DELETE /v1/queues/{ref}.
func (h *queueHandlers) remove(ctx context.Context, q *request) (*reply, error) {
	var out task.QueueView
	err := change(ctx, h.ledger, q, view.FindQueue, func(v *view.View, qu *fsm.Queue) (fsm.Command, error) {
		out = v.QueueView(qu)
		return &fsm.SetQueue{Name: qu.Name, Remove: true, By: q.by, RequestID: q.id}, nil
	})
	return ok(out, err)
}
