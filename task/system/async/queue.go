package async

import "sync"

// Queue passes items to Handle in the background, so that Add never waits for a slow disk or reader. Items keep their order. Those that are
// added while Handle runs form the next batch. An idle Queue has no goroutine and need not be closed.
type Queue[T any] struct {
	Handle func(batch []T) // never called concurrently
	Limit  int             // maximum number of waiting items; with 0 the caller must bound them

	mu      sync.Mutex // not held while Handle runs
	waiting []T
	idle    chan struct{} // closed when the goroutine exits; nil while there is no goroutine
}

// Add queues items. If they would exceed Limit, it queues none of them and returns false.
func (q *Queue[T]) Add(items ...T) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.Limit > 0 && len(q.waiting)+len(items) > q.Limit {
		return false
	}
	q.waiting = append(q.waiting, items...)
	if q.idle == nil {
		q.idle = make(chan struct{})
		go func() {
			for batch := q.take(); len(batch) > 0; batch = q.take() {
				q.Handle(batch)
			}
		}()
	}
	return true
}

func (q *Queue[T]) take() (batch []T) {
	q.mu.Lock()
	defer q.mu.Unlock()
	batch, q.waiting = q.waiting, nil
	if len(batch) == 0 {
		close(q.idle)
		q.idle = nil
	}
	return batch
}

// Idle returns a channel that is closed when all items have been handled.
func (q *Queue[T]) Idle() <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	idle := q.idle
	if idle == nil {
		idle = make(chan struct{})
		close(idle)
	}
	return idle
}
