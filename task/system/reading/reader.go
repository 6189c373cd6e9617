package reading

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/system/sysclock"
)

const (
	// Timeout is how long Ask waits for a call.
	Timeout = 10 * time.Second
	// pause is how long a call is not repeated after its timeout. Otherwise each of many callers would wait for the same fault.
	pause = 30 * time.Second
)

// ErrNoAnswer means that a call has timed out, or that an earlier one with its name has.
var ErrNoAnswer = errors.New("no answer")

// Process is the Reader of this process. A call that hangs outlives the part that has made it, and even a restart of the node within the process.
var Process = New(sysclock.New())

// Reader runs one call of each name at a time, and knows which have failed. A name says for people what is read, such as "the battery".
type Reader struct {
	clock task.Clock

	mu       sync.Mutex // never held during a call
	running  map[string]*call
	timedOut map[string]*call // the last call of a name, if it has ended without an answer
	noted    map[string]error
}

type call struct {
	limit    time.Duration
	deadline time.Duration // by Clock.Awake
	done     chan struct{}
}

func (c *call) noAnswer() error { return fmt.Errorf("%w within %s", ErrNoAnswer, c.limit) }

// New returns a Reader without failures.
func New(clock task.Clock) *Reader {
	return &Reader{clock: clock, running: map[string]*call{}, timedOut: map[string]*call{}, noted: map[string]error{}}
}

// Ask calls read in another goroutine, and waits for at most Timeout. It then cancels read's context. read may outlive Ask, so it must
// hand over its results only by returning them. An error of read is no Failure, because it may be the answer.
func Ask[T any](ctx context.Context, r *Reader, name string, read func(context.Context) (T, error)) (T, error) {
	return AskWithin(ctx, r, Timeout, name, read)
}

// AskWithin is Ask with another limit.
func AskWithin[T any](ctx context.Context, r *Reader, limit time.Duration, name string, read func(context.Context) (T, error)) (T, error) {
	var none, value T
	c, err := r.begin(ctx, name, limit)
	if err != nil {
		return none, err
	}
	reading, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		value, err = read(reading)
		r.end(name, err != nil && errors.Is(context.Cause(reading), ErrNoAnswer))
	}()
	async.WaitFor(ctx, r.clock, limit, c.done)
	switch {
	case isClosed(c.done):
		return value, err
	case ctx.Err() != nil:
		return none, context.Cause(ctx)
	}
	cancel(ErrNoAnswer)
	return none, c.noAnswer()
}

// begin waits for the turn of a call. It fails if an earlier one hangs or has just timed out.
func (r *Reader) begin(ctx context.Context, name string, limit time.Duration) (*call, error) {
	for ctx.Err() == nil {
		r.mu.Lock()
		now := r.clock.Awake()
		earlier := r.running[name]
		last := r.timedOut[name]
		switch {
		case last != nil && now < last.deadline+pause:
			r.mu.Unlock()
			return nil, last.noAnswer()
		case earlier == nil:
			c := &call{limit: limit, deadline: now + limit, done: make(chan struct{})}
			r.running[name] = c
			r.mu.Unlock()
			return c, nil
		}
		r.mu.Unlock()
		if now >= earlier.deadline {
			return nil, earlier.noAnswer()
		}
		async.WaitFor(ctx, r.clock, earlier.deadline-now, earlier.done)
	}
	return nil, context.Cause(ctx)
}

func (r *Reader) end(name string, timedOut bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.running[name]
	delete(r.running, name)
	delete(r.timedOut, name)
	if timedOut {
		r.timedOut[name] = c
	}
	close(c.done)
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// Note records that a call of the system has failed. With nil, it records that the call works again.
func (r *Reader) Note(name string, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.noted, name)
	if err != nil {
		r.noted[name] = err
	}
}

// Failure is a call that hangs, or whose last try has failed.
type Failure struct {
	Name string
	Err  error
}

// Failures returns what does not work now, sorted by name.
func (r *Reader) Failures() []Failure {
	r.mu.Lock()
	defer r.mu.Unlock()
	errs := maps.Clone(r.noted)
	for name, c := range r.timedOut {
		errs[name] = c.noAnswer()
	}
	for name, c := range r.running {
		if r.clock.Awake() >= c.deadline {
			errs[name] = c.noAnswer()
		}
	}
	return task.Map(slices.Sorted(maps.Keys(errs)), func(name string) Failure { return Failure{name, errs[name]} })
}
