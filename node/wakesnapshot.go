package node

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// The pauses of a wakeSnapshot keep a busy ledger from being searched or saved at each entry.
const (
	wakeLookPause = time.Second
	wakeSavePause = 5 * time.Second
)

// wakeSnapshot keeps Raft's snapshot up to date about waking. A member that starts while the voters sleep knows only that snapshot, and
// must learn from it how and when to wake them.
type wakeSnapshot struct {
	core  *Core
	saved atomic.Pointer[[]string] // the facts in the newest snapshot; nil if they are not known
}

func newWakeSnapshot(c *Core) *wakeSnapshot {
	w := &wakeSnapshot{core: c}
	if len(w.facts()) == 0 {
		w.saved.Store(&[]string{})
	}
	return w
}

// run takes a snapshot whenever the facts have changed, until ctx ends.
func (w *wakeSnapshot) run(ctx context.Context) error {
	for {
		changed := w.core.Ledger.Changed()
		pause := wakeLookPause
		if !w.has(w.facts()) {
			_ = w.save(ctx) // after a failure, the next entry or the stop tries again
			pause = wakeSavePause
		}
		if !async.Tick(ctx, w.core.parts.Clock, pause) || !async.Wait(ctx, changed) {
			return nil
		}
	}
}

// saveBeforeStop saves the changes that run has not yet saved.
func (w *wakeSnapshot) saveBeforeStop(ctx context.Context) {
	p := &w.core.parts
	ctx, cancel := transport.WithTimeout(ctx, p.Clock, orderlyTimeout)
	defer cancel()
	changed := w.core.Ledger.Changed()
	err := w.save(ctx)
	if err != nil && async.WaitFor(ctx, p.Clock, wakeLookPause, changed) { // Raft refuses until it has applied a change of voters
		err = w.save(ctx)
	}
	if err != nil {
		p.Log.Warn("cannot save which machines may be woken; after its next start this node may need a leader to wake them", "error", err)
	}
}

// save takes a snapshot, unless the newest one has the current facts.
func (w *wakeSnapshot) save(ctx context.Context) error {
	facts := w.facts()
	if w.has(facts) {
		return nil
	}
	w.saved.Store(nil)
	if err := w.core.Raft.Snapshot(ctx, time.Minute); err != nil {
		return err
	}
	if slices.Equal(facts, w.facts()) { // otherwise the snapshot may have either
		w.saved.Store(&facts)
	}
	return nil
}

// has reports whether the newest snapshot is known to have these facts.
func (w *wakeSnapshot) has(facts []string) bool {
	saved := w.saved.Load()
	return saved != nil && slices.Equal(facts, *saved)
}

// facts returns the hardware addresses of the machines with --wake auto and, if there are any, the digests of the active schedules.
func (w *wakeSnapshot) facts() (facts []string) {
	w.core.Ledger.Read(func(s *fsm.State) {
		for _, n := range s.Nodes.All() {
			if n.Wake.Allowed {
				facts = append(facts, n.Info.MACs...)
			}
		}
		for _, sc := range s.Schedules.All() {
			if len(facts) > 0 && !sc.Paused {
				facts = append(facts, sc.Spec.Digest)
			}
		}
	})
	return facts
}
