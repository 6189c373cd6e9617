// Package bell wakes goroutines that wait for a change. It knows neither what changed nor who waits.
//
// A Bell wakes any number of them, but only those that wait already. Wake is for one reader that may be busy: the wake-up stays until it
// is taken. Sleep waits for a time instead.
package bell

import (
	"context"
	"sync"
	"time"

	"lanjobs/task"
)

// Bell tells any number of waiters that something changed. The zero value is ready. A waiter asks for Changed before it looks: what
// changes after the look closes the channel that it has.
type Bell struct {
	mu sync.Mutex
	c  chan struct{} // guarded by mu; closed at a ring, nil while nobody has asked since
}

// Changed is closed at the next Ring.
func (b *Bell) Changed() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.c == nil {
		b.c = make(chan struct{})
	}
	return b.c
}

// Ring wakes all who wait.
func (b *Bell) Ring() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.c != nil {
		close(b.c)
		b.c = nil
	}
}

// Wake wakes the reader of a channel with room for one, and never blocks. One pending wake-up is enough.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Sleep waits for d on a clock. It returns false if ctx has ended by then.
func Sleep(ctx context.Context, clock task.Clock, d time.Duration) bool {
	select {
	case <-clock.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
