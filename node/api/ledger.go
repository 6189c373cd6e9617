package api

import (
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/semaphore"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task/format/apitype"
)

// ledgerAccess lets handlers read the ledger and commit changes to it.
type ledgerAccess struct {
	views  *view.Source
	leader Leader

	scheduleLock *semaphore.Weighted // see lockSchedules
}

func newLedgerAccess(views *view.Source, leader Leader) ledgerAccess {
	return ledgerAccess{views, leader, semaphore.NewWeighted(1)}
}

// look calls f with a view of the ledger and returns its result. If the request has an invalid parameter, look returns that error instead.
// f must be fast, and its result must not point into the ledger.
func (l ledgerAccess) look[R any](q *request, f func(*view.View) (*R, error)) (result *R, err error) {
	if q.err != nil {
		return nil, q.err
	}
	l.views.Look(q.view, func(v *view.View) { result, err = f(v) })
	return result, err
}

// commit proposes a command and waits for the result. It returns an error if the ledger refuses the command.
func (l ledgerAccess) commit(ctx context.Context, c fsm.Command) error {
	return fsm.ErrorOf(l.leader.Propose(ctx, c))
}

// resource implements the operations that jobs, queues, schedules, machines, clients and channels have in common. Each operation works on
// the item that {ref} in the request's path names. T is the item's type in the ledger, and V its type in a response.
type resource[T, V any] struct {
	ledgerAccess
	lookup func(s *fsm.State, ref string) (T, error)
	show   func(*view.View, T) V
	check  func(*fsm.State, *request, T) error // may refuse the item that lookup has found; may be nil
}

func newResource[T, V any](l ledgerAccess, lookup func(*fsm.State, string) (T, error), show func(*view.View, T) V) resource[T, V] {
	return resource[T, V]{ledgerAccess: l, lookup: lookup, show: show}
}

// find looks up the item that a request names, calls f with it while the ledger is locked, and returns f's result.
func (r resource[T, V]) find[R any](q *request, f func(*view.View, T) (*R, error)) (*R, error) {
	return r.look(q, func(v *view.View) (*R, error) {
		item, err := r.lookup(v.State, q.ref)
		if err == nil && r.check != nil {
			err = r.check(v.State, q, item)
		}
		if err != nil {
			return nil, err
		}
		return f(v, item)
	})
}

// inspect looks up the item that a request names, calls f with it while the ledger is locked, and returns f's error.
func (r resource[T, V]) inspect(q *request, f func(*view.View, T) error) error {
	_, err := r.find(q, func(v *view.View, item T) (*V, error) { return nil, f(v, item) })
	return err
}

// get returns the item that a request names.
func (r resource[T, V]) get(_ context.Context, q *request) (*V, error) {
	return r.find(q, func(v *view.View, item T) (*V, error) { return new(r.show(v, item)), nil })
}

// put commits a command that creates or changes the item of a request, and returns the updated item.
func (r resource[T, V]) put(ctx context.Context, q *request, c fsm.Command) (*V, error) {
	if err := r.commit(ctx, c); err != nil {
		return nil, err
	}
	return r.get(ctx, q)
}

// update commits the command that f builds for an existing item, and returns the updated item.
func (r resource[T, V]) update(ctx context.Context, q *request, f func(T) (fsm.Command, error)) (*V, error) {
	var c fsm.Command
	err := r.inspect(q, func(_ *view.View, item T) (err error) {
		c, err = f(item)
		return err
	})
	if err != nil {
		return nil, err
	}
	return r.put(ctx, q, c)
}

// delete commits the command that f builds to remove an item, and returns the item as it was before.
func (r resource[T, V]) delete(ctx context.Context, q *request, f func(T) fsm.Command) (*V, error) {
	var c fsm.Command
	before, err := r.find(q, func(v *view.View, item T) (*V, error) {
		c = f(item)
		return new(r.show(v, item)), nil
	})
	if err != nil {
		return nil, err
	}
	return before, r.commit(ctx, c)
}

// newList returns an empty list response. Its items are not nil, so that the JSON has [] instead of null.
func newList[V any](v *view.View, kind string) apitype.List[V] {
	return apitype.List[V]{Kind: kind, Index: v.Index, Items: []V{}}
}

// listOf returns a list response with the result of show for each item.
func listOf[T, V any](v *view.View, kind string, items []T, show func(*view.View, T) V) *apitype.List[V] {
	out := newList[V](v, kind)
	for _, item := range items {
		out.Items = append(out.Items, show(v, item))
	}
	return &out
}

// filtered returns a new slice with the items for which keep returns true.
func filtered[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}

// copyOf converts an item that has the same type in a response as in the ledger.
func copyOf[T any](_ *view.View, item *T) T { return *item }

// inParallel calls f for each item in a goroutine of its own, and returns the results in the order of the items.
func inParallel[T, R any](items []T, f func(T) R) []R {
	results := make([]R, len(items))
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { results[i] = f(item) })
	}
	calls.Wait()
	return results
}
