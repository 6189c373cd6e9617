package reading

import (
	"context"
	"sync"
	"time"

	"lanjobs/task/system/async"
)

const (
	// firstPatience is how long callers wait for the first value, which a node sends when it registers.
	firstPatience = 3 * time.Second
	// patience is how long callers wait for a later value. They do not wait at all if the previous call took longer.
	patience = 50 * time.Millisecond
)

// Cached is a value that is read again when a caller finds it too old. An error of its call is a Failure.
type Cached[T any] struct {
	reader *Reader
	name   string
	every  time.Duration
	read   func(context.Context) (T, error)

	mu        sync.Mutex // never held during a call
	value     T
	works     bool          // the last call has succeeded
	due       time.Duration // when the next call may begin; all times are by Clock.Awake
	patience  time.Duration // for the next call
	waitUntil time.Duration
	done      chan struct{} // closed when the latest call has ended or timed out
}

// NewCached begins the first call of read. Its values are kept for the time every.
func NewCached[T any](r *Reader, name string, every time.Duration, read func(context.Context) (T, error)) *Cached[T] {
	c := &Cached[T]{reader: r, name: name, every: every, read: read, patience: firstPatience}
	c.begin()
	return c
}

// Get returns the last value that was read, or the zero value. works is false if there is none yet, or if the last call has failed.
func (c *Cached[T]) Get() (value T, works bool) {
	clock := c.reader.clock
	c.mu.Lock()
	if isClosed(c.done) && clock.Awake() >= c.due {
		c.begin()
	}
	done, left := c.done, c.waitUntil-clock.Awake()
	c.mu.Unlock()
	if left > 0 && !isClosed(done) {
		async.WaitFor(context.Background(), clock, left, done)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.value, c.works
}

// begin starts a call. The caller holds mu, or is the only one who knows c.
func (c *Cached[T]) begin() {
	began := c.reader.clock.Awake()
	c.done = make(chan struct{})
	c.waitUntil = began + c.patience
	go c.refresh(began)
}

func (c *Cached[T]) refresh(began time.Duration) {
	value, err := Ask(context.Background(), c.reader, c.name, c.read)
	c.reader.Note(c.name, err)
	c.mu.Lock()
	defer c.mu.Unlock()
	defer close(c.done)
	c.patience = 0
	c.works = err == nil
	if !c.works {
		c.due = began + min(c.every, pause)
		return
	}
	c.value = value
	c.due = began + c.every
	if c.reader.clock.Awake()-began <= patience {
		c.patience = patience
	}
}
