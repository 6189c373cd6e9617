package api

import (
	"context"

	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// pairingHandlers answer the routes of machines and people that wait to be let in.
type pairingHandlers struct {
	ledger  ledgerAccess
	pairing Pairing // nil if this machine is in no cluster
}

// waiting gives the leader's list of waiting machines.
func (h *pairingHandlers) waiting() (Pairing, error) {
	if h.pairing == nil {
		return nil, task.NewProblem(task.ErrConflict, "this machine is not in a cluster yet, so there is nothing to join.", "Create a cluster: lanjobs init")
	}
	return h.pairing, nil
}

// list answers GET /v1/pairings: the waiting machines and people. The cluster does not know their codes.
func (h *pairingHandlers) list(_ context.Context, q *request) (*reply, error) {
	p, err := h.waiting()
	if err != nil {
		return nil, err
	}
	out := task.List[transport.PairingView]{Kind: "PairingList", Items: p.Waiting()}
	for i := range out.Items {
		out.Items[i].ID = "" // only a caller who typed the code gets the id
	}
	h.ledger.look(q, func(v *view.View) { out.Index = v.Index })
	return ok(out, nil)
}

// check answers POST /v1/pairings: it finds the waiting machine or person that has a code.
func (h *pairingHandlers) check(ctx context.Context, q *request, b transport.PairCodeBody) (*reply, error) {
	p, err := h.waiting()
	if err != nil {
		return nil, err
	}
	code, err := identity.ParsePairCode(b.Code)
	if err != nil {
		return nil, err
	}
	return ok(p.Check(ctx, code, q.id))
}

// approve answers POST /v1/pairings/{id}/approve: a person has said yes.
func (h *pairingHandlers) approve(ctx context.Context, q *request, b transport.PairDecision) (*reply, error) {
	p, err := h.waiting()
	if err != nil {
		return nil, err
	}
	return ok(p.Approve(ctx, q.value("id"), b, q.by))
}

// refuse answers DELETE /v1/pairings/{id}: a person has said no.
func (h *pairingHandlers) refuse(_ context.Context, q *request) (*reply, error) {
	p, err := h.waiting()
	if err != nil {
		return nil, err
	}
	return ok(struct{}{}, p.Refuse(q.value("id"), q.by))
}
