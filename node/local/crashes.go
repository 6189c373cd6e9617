package local

import (
	"sync/atomic"

	"go.etcd.io/bbolt"
)

// A node counts its own crashes. It sets a marker in node.db when it starts, and deletes the marker when a shutdown begins or the start
// fails. If the next start finds the marker, the node has crashed, for example through SIGKILL, a panic or a power cut.

// RecordStart marks the node as running. It counts a crash if the previous run did not shut down gracefully.
func (s *Store) RecordStart() error {
	return s.update(bucketMeta, func(b *bbolt.Bucket) error {
		if b.Get(keyRuns) != nil {
			if err := putNumber(b, keyCrashes, getNumber(b, keyCrashes)+1); err != nil {
				return err
			}
		}
		return b.Put(keyRuns, []byte{1})
	})
}

// RecordStop records that the node has begun a graceful shutdown.
func (s *Store) RecordStop() error {
	return withTimeout(s.update, bucketMeta, func(b *bbolt.Bucket) error { return b.Delete(keyRuns) })
}

// Crashes returns how often the node has crashed since the count was last reset.
func (s *Store) Crashes() (int, error) {
	var n atomic.Uint64
	err := withTimeout(s.view, bucketMeta, func(b *bbolt.Bucket) error {
		n.Store(getNumber(b, keyCrashes))
		return nil
	})
	return int(n.Load()), err
}

// ResetCrashes sets the crash count to zero after it has been reported to the leader.
func (s *Store) ResetCrashes() error {
	return withTimeout(s.update, bucketMeta, func(b *bbolt.Bucket) error { return b.Delete(keyCrashes) })
}
