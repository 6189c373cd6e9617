package api

import (
	"context"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
)

// ledgerAccess is what the handlers share: they read the applied state and propose changes to it.
type ledgerAccess struct {
	views  *view.Source
	leader interface {
		Propose(ctx context.Context, c fsm.Command) (fsm.Result, error)
	}
}

// look calls f with a view of the ledger. f must be fast and must not keep references to the state.
func (l ledgerAccess) look(q *request, f func(*view.View)) { l.views.Look(q.copy, f) }

// lookAtNodes is like look, but its view can also show the notes about machines.
func (l ledgerAccess) lookAtNodes(q *request, f func(*view.View)) { l.views.LookAtNodes(q.copy, f) }

// propose commits a command; a refusal is an error.
func (l ledgerAccess) propose(ctx context.Context, c fsm.Command) (fsm.Result, error) {
	r, err := l.leader.Propose(ctx, c)
	if err == nil && r.Err != nil {
		err = r.Err
	}
	return r, err
}

// find gives f the job, queue, schedule, … that {ref} in the path names. by is view.FindJob, view.FindQueue, ….
func find[T any](look func(*request, func(*view.View)), q *request, by func(*fsm.State, string) (T, error), f func(*view.View, T) error) error {
	var err error
	look(q, func(v *view.View) {
		var found T
		if found, err = by(v.State, q.value("ref")); err == nil {
			err = f(v, found)
		}
	})
	return err
}

// change finds what {ref} in the path names, as find does, and commits the command that f makes for it.
func change[T any](ctx context.Context, l ledgerAccess, q *request, by func(*fsm.State, string) (T, error), f func(*view.View, T) (fsm.Command, error)) error {
	var c fsm.Command
	err := find(l.look, q, by, func(v *view.View, found T) (err error) {
		c, err = f(v, found)
		return err
	})
	if err == nil {
		_, err = l.propose(ctx, c)
	}
	return err
}
