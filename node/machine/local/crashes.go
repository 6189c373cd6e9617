package local

import (
	"encoding/json"
	"time"

	"go.etcd.io/bbolt"

	"lanjobs/task"
)

// A node counts its own crashes. It sets a marker in node.db when it starts, and deletes the marker when a shutdown begins or the start
// fails. If the next start finds the marker, the node has crashed, for example through SIGKILL, a panic or a power cut.

// Start describes a start of the node. It is the marker.
type Start struct {
	At     time.Time `json:"at"`
	BootID string    `json:"boot_id"` // empty if the system has none
	Booted time.Time `json:"booted"`  // the time of day at which the system has started
}

// bootedTolerance is how much Start.Booted may change within one boot, because the clock drifts or is corrected.
const bootedTolerance = 10 * time.Second

// rebootedSince reports whether the system has started again since an earlier start of the node.
func (s Start) rebootedSince(earlier Start) bool {
	if s.BootID != "" && earlier.BootID != "" {
		return s.BootID != earlier.BootID
	}
	return s.Booted.Sub(earlier.Booted).Abs() > bootedTolerance
}

// crashesInARow returns the length of the row of crashes at this start, given its length at the previous one and the marker that was left.
func (s Start) crashesInARow(row uint64, marker []byte) uint64 {
	var previous Start
	switch {
	case json.Unmarshal(marker, &previous) != nil: // the marker of version 0.6.0 says nothing
		return row + 1
	case s.rebootedSince(previous): // the machine has lost power, which is not the fault of lanjobs
		return 0
	case s.At.Sub(previous.At) >= task.CrashRowEndsAfter.Duration():
		return 1
	}
	return row + 1
}

// RecordStart marks the node as running. It counts a crash if the previous run did not shut down gracefully.
func (s *Store) RecordStart(start Start) error {
	marker, err := json.Marshal(start)
	if err != nil {
		return err
	}
	return s.update(bucketMeta, func(b *bbolt.Bucket) error {
		if left := b.Get(keyRuns); left != nil {
			if err := putNumber(b, keyCrashRow, start.crashesInARow(getNumber(b, keyCrashRow), left)); err != nil {
				return err
			}
			if err := putNumber(b, keyCrashes, getNumber(b, keyCrashes)+1); err != nil {
				return err
			}
		}
		return b.Put(keyRuns, marker)
	})
}

// RecordStop records that the node has begun a graceful shutdown, which ends a row of crashes.
func (s *Store) RecordStop() error {
	return s.updateWithin(urgentWait, bucketMeta, func(b *bbolt.Bucket) error {
		if err := b.Delete(keyCrashRow); err != nil {
			return err
		}
		return b.Delete(keyRuns)
	})
}

// startCounts is what a node says about its starts when it registers. The Store keeps it in memory, because a registration must neither
// wait for a slow disk nor leave these numbers out.
type startCounts struct {
	unreported, inARow int
	firstOfBoot        uint64
}

func readStartCounts(tx *bbolt.Tx) *startCounts {
	b := tx.Bucket(bucketMeta)
	if b == nil {
		return &startCounts{}
	}
	boot, _ := lastBoot(b)
	return &startCounts{unreported: int(getNumber(b, keyCrashes)), inARow: int(getNumber(b, keyCrashRow)), firstOfBoot: boot.First}
}

// Crashes returns how often the node has ended without a shutdown since that count was reset, and how often it has now crashed in a row.
func (s *Store) Crashes() (unreported, inARow int) {
	counts := s.starts.Load()
	return counts.unreported, counts.inARow
}

// ResetCrashes sets the count of unreported crashes to zero, after the leader has accepted it.
func (s *Store) ResetCrashes() error {
	return s.updateWithin(urgentWait, bucketMeta, func(b *bbolt.Bucket) error { return b.Delete(keyCrashes) })
}
