package local

import (
	"encoding/binary"
	"errors"

	"go.etcd.io/bbolt"

	"lanjobs/task/sysclock"
)

// A node counts its own crashes. It notes in its data folder that it runs, and deletes the note when it is told to end. A start that finds
// the note follows a crash: SIGKILL, a panic, too little memory, a power cut, or a part of the node that failed. The note is deleted when
// the shutdown begins, so a power cut during a shutdown is no crash. Neither is a refused start.

var (
	keyRuns    = []byte("runs")
	keyCrashes = []byte("crashes")
)

// BeginLife notes that the node runs, and counts a crash if the previous run did not stop in order.
func (s *Store) BeginLife() error {
	return s.db.Update(func(tx *bbolt.Tx) error {
		b := tx.Bucket(bucketMeta)
		if b.Get(keyRuns) != nil {
			if err := b.Put(keyCrashes, binary.BigEndian.AppendUint64(nil, crashesIn(b)+1)); err != nil {
				return err
			}
		}
		return b.Put(keyRuns, []byte{1})
	})
}

// EndLife notes that the node was told to end.
func (s *Store) EndLife() error {
	return s.update(func(tx *bbolt.Tx) error { return tx.Bucket(bucketMeta).Delete(keyRuns) })
}

// Crashes returns how often the node has crashed since the last Forgive.
func (s *Store) Crashes() (n int, err error) {
	read := make(chan int, 1)
	err = within(func() error {
		return s.db.View(func(tx *bbolt.Tx) error {
			read <- int(crashesIn(tx.Bucket(bucketMeta)))
			return nil
		})
	})
	if err != nil {
		return 0, err
	}
	return <-read, nil
}

// Forgive forgets the crashes: the leader has heard of them.
func (s *Store) Forgive() error {
	return s.update(func(tx *bbolt.Tx) error { return tx.Bucket(bucketMeta).Delete(keyCrashes) })
}

func crashesIn(b *bbolt.Bucket) uint64 {
	if v := b.Get(keyCrashes); len(v) == 8 {
		return binary.BigEndian.Uint64(v)
	}
	return 0
}

// update writes, but does not wait for a disk that hangs.
func (s *Store) update(f func(*bbolt.Tx) error) error {
	return within(func() error { return s.db.Update(f) })
}

// within runs a disk operation and stops waiting for it after a timeout.
func within(do func() error) error {
	done := make(chan error, 1)
	go func() { done <- do() }()
	timer := sysclock.New().NewTimer(writeTimeout)
	defer timer.Stop()
	select {
	case err := <-done:
		return err
	case <-timer.C():
		return errors.New("the disk does not answer")
	}
}
