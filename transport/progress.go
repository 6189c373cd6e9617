package transport

import (
	"context"
	"io"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// A request of any size gets a limit on the time without progress, not on its whole time. Progress travels up through contexts: whoever
// moves data for a request calls Progress, which restarts the timeouts of all callers. Between machines it travels as an interim HTTP
// response (interim.go). So a command waits for as long as its job is on the way to the leader, or from there to the voters.

const (
	// progressBytes is how much data counts as progress. A small message makes none, so it keeps its plain timeout.
	progressBytes = 4 << 10
	// lossPause is added to a timeout once data has moved. TCP pauses for seconds when it loses a packet several times in a row, and
	// giving up then would waste all that has arrived.
	lossPause = 10 * time.Second
)

type progressKey struct{}

// OnProgress returns a context for which Progress calls f. f must not block, and may be called from any goroutine.
func OnProgress(parent context.Context, f func()) context.Context {
	outer, _ := parent.Value(progressKey{}).(func())
	return context.WithValue(parent, progressKey{}, func() {
		f()
		if outer != nil {
			outer()
		}
	})
}

// Progress tells all who wait for the request of ctx that its data is moving.
func Progress(ctx context.Context) {
	if f, ok := ctx.Value(progressKey{}).(func()); ok {
		f()
	}
}

// WithStallTimeout is like WithTimeout, but each Progress starts the time again.
func WithStallTimeout(parent context.Context, clock task.Clock, d time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(parent)
	timer, moved := clock.NewTimer(d), make(chan struct{}, 1)
	go func() {
		defer timer.Stop()
		for {
			select {
			case <-moved:
				timer.Reset(d + lossPause)
			case <-timer.C():
				cancel(context.DeadlineExceeded)
				return
			case <-ctx.Done():
				return
			}
		}
	}()
	return OnProgress(ctx, func() { async.Wake(moved) }), func() { cancel(context.Canceled) }
}

// WithProgress returns a body that calls Progress while it is read.
func WithProgress(ctx context.Context, body io.ReadCloser) io.ReadCloser {
	return &movingBody{ReadCloser: body, moved: func() { Progress(ctx) }}
}

type movingBody struct {
	io.ReadCloser
	moved  func()
	untold int // bytes read since the last call of moved
}

func (b *movingBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.untold += n
	if b.untold >= progressBytes {
		b.untold = 0
		b.moved()
	}
	return n, err
}

// Waiters passes the progress of one transfer on to all requests that wait for it. The zero value is ready to use.
type Waiters struct {
	mu      sync.Mutex
	waiting map[*func()]struct{}
}

// Add makes Waiters.Progress count for the request of ctx, until remove is called. A nil Waiters reports no progress.
func (w *Waiters) Add(ctx context.Context) (remove func()) {
	moved, listens := ctx.Value(progressKey{}).(func())
	if w == nil || !listens {
		return func() {}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waiting == nil {
		w.waiting = map[*func()]struct{}{}
	}
	w.waiting[&moved] = struct{}{}
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.waiting, &moved)
	}
}

// Progress tells all waiting requests that the transfer is moving.
func (w *Waiters) Progress() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for moved := range w.waiting {
		(*moved)()
	}
}
