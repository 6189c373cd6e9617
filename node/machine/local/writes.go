package local

import (
	"bytes"
	"errors"
	"sync"
	"time"

	"go.etcd.io/bbolt"

	"lanjobs/node/raft/boltfile"
	"lanjobs/task/system/sysclock"
)

// ErrStillWriting means that a write has outlasted the wait for it. The write goes on, and ends before any later one begins.
var ErrStillWriting = errors.New("the disk has not answered yet, so it is not known whether the change is saved")

var errTooManyWrites = errors.New("the disk does not answer, and too many changes wait for it")

// urgentWait is how long a stop, a registration and gossip wait for a write. They must go on while a disk spins up, and do not depend on
// the result.
const urgentWait = 2 * time.Second

// update calls f with a bucket in a write transaction, and waits for the result.
func (s *Store) update(bucket []byte, f func(*bbolt.Bucket) error) error {
	return <-s.writes.add(func() error { return s.commit(bucket, f) })
}

// updateWithin calls f with a bucket in a write transaction. It returns ErrStillWriting if that has not ended within limit.
func (s *Store) updateWithin(limit time.Duration, bucket []byte, f func(*bbolt.Bucket) error) error {
	result := s.writes.add(func() error { return s.commit(bucket, f) })
	select {
	case err := <-result:
		return err
	case <-sysclock.New().After(limit):
		return ErrStillWriting
	}
}

// commit runs a write transaction. If bbolt panics because its disk is gone, commit returns an error.
func (s *Store) commit(bucket []byte, f func(*bbolt.Bucket) error) error {
	counts := s.starts.Load()
	write := func(tx *bbolt.Tx) error {
		err := f(tx.Bucket(bucket))
		if bytes.Equal(bucket, bucketMeta) {
			counts = readStartCounts(tx)
		}
		return err
	}
	if err := boltfile.Guard(func() error { return s.db.Update(write) }); err != nil {
		return err
	}
	s.starts.Store(counts)
	return nil
}

// maxWrites bounds a writeQueue. Further writes fail at once.
const maxWrites = 1024

// writeQueue runs writes in the order of their arrival. The lock of bbolt has no order, so a write whose caller has stopped waiting could
// overwrite a later one.
type writeQueue struct {
	mu      sync.Mutex
	pending []chan struct{} // each is closed when its write has ended
}

// add returns at once. The channel receives the result of the write.
func (q *writeQueue) add(write func() error) <-chan error {
	result := make(chan error, 1)
	q.mu.Lock()
	defer q.mu.Unlock()
	earlier := q.pending
	if len(earlier) == maxWrites {
		result <- errTooManyWrites
		return result
	}
	q.pending = append(q.pending, make(chan struct{}))
	go func() {
		awaitLast(earlier)
		err := write()
		q.endFirst()
		result <- err
	}()
	return result
}

func (q *writeQueue) endFirst() {
	q.mu.Lock()
	defer q.mu.Unlock()
	close(q.pending[0])
	q.pending = q.pending[1:]
}

// drain waits for the writes that were added before the call.
func (q *writeQueue) drain() {
	q.mu.Lock()
	pending := q.pending
	q.mu.Unlock()
	awaitLast(pending)
}

func awaitLast(writes []chan struct{}) {
	if len(writes) > 0 {
		<-writes[len(writes)-1]
	}
}
