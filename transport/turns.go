package transport

import (
	"context"
	"slices"
	"sync"
)

// turns limits how many goroutines do something at a time. The one that has waited least goes next: when more come than can be served, the
// others would run out of time in the middle of their work, and nobody would succeed. The zero value has no turn taken.
type turns struct {
	mu      sync.Mutex
	taken   int
	waiting []chan struct{} // oldest first
}

// take waits until fewer than limit turns are taken. It calls waits, which may be nil, if there is no turn at once. The caller must call
// end, and may do so more than once.
func (t *turns) take(ctx context.Context, limit int, waits func()) (end func(), err error) {
	end = sync.OnceFunc(t.passOn)
	granted := make(chan struct{})
	t.mu.Lock()
	isFree := t.taken < limit
	if isFree {
		t.taken++
	} else {
		t.waiting = append(t.waiting, granted)
	}
	t.mu.Unlock()
	if isFree {
		return end, nil
	}
	if waits != nil {
		waits()
	}
	select {
	case <-granted:
		return end, nil
	case <-ctx.Done():
	}
	if !t.withdraw(granted) { // the turn has come at the same moment
		end()
	}
	return nil, context.Cause(ctx)
}

func (t *turns) passOn() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.waiting) == 0 {
		t.taken--
		return
	}
	newest := len(t.waiting) - 1
	close(t.waiting[newest])
	t.waiting = t.waiting[:newest]
}

// withdraw takes a goroutine out of the queue, and reports whether it was still there.
func (t *turns) withdraw(granted chan struct{}) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := slices.Index(t.waiting, granted)
	if i >= 0 {
		t.waiting = slices.Delete(t.waiting, i, i+1)
	}
	return i >= 0
}

// lanes has separate turns for urgent connections, so that they never wait for ordinary ones.
type lanes struct{ ordinary, urgent turns }

func (l *lanes) of(isUrgent bool) *turns {
	if isUrgent {
		return &l.urgent
	}
	return &l.ordinary
}

type urgentKey struct{}

// alpnUrgent is offered after the real protocol of an urgent connection, and is never chosen. Older versions ignore it.
const alpnUrgent = "lanjobs-urgent/1"

// Urgent marks the dials and calls on which leases or Raft depend. Both ends let their handshakes go first.
func Urgent(ctx context.Context) context.Context { return context.WithValue(ctx, urgentKey{}, true) }

func isUrgent(ctx context.Context) bool { return ctx.Value(urgentKey{}) != nil }
