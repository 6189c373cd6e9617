package raftstore

import (
	"errors"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/node/machine/disk"
	"lanjobs/task"
	"lanjobs/transport/memnet"
)

// unplugged is a store whose disk was taken away.
type unplugged struct{ Backend }

func (unplugged) SetUint64([]byte, uint64) error { return syscall.EIO }

// After a disk is unplugged and reconnected, Raft's open file stays broken. Raft must wait, and the monitor must ask to reopen the store.
func TestRaftWaitsForAStoreThatStaysBroken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opened, ending, ended := atomic.Int64{}, make(chan struct{}), make(chan struct{})
		m := disk.NewMonitor(memnet.NewClock(), func() error { return nil })
		m.Reopen = func() { opened.Add(1) }
		go m.Run(t.Context(), func() bool { return true }, func(task.DiskTrouble) {})
		store := Watch(unplugged{}, m, m.Clock, ending)
		go func() {
			defer close(ended) // the goroutine must exit without a panic
			_ = store.SetUint64(keyTerm, 7)
			t.Error("Raft went on without what it could not write")
		}()
		time.Sleep(time.Minute)
		if opened.Load() == 0 {
			t.Error("nobody was told to open the store again")
		}
		close(ending)
		<-ended
	})
}

// full is a store on a disk that has room for a test write, but not for the log.
type full struct{ Backend }

func (full) StoreLogs([]*raft.Log) error      { return syscall.ENOSPC }
func (full) DeleteRange(uint64, uint64) error { return syscall.ENOSPC }

// A restart frees no space, so the only machine of a cluster would restart in a loop.
func TestFullDiskNeverReopensTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := disk.NewMonitor(memnet.NewClock(), func() error { return nil })
		m.Reopen = func() { t.Error("the node restarts") }
		go m.Run(t.Context(), func() bool { return true }, func(task.DiskTrouble) {})
		store := Watch(full{}, m, m.Clock, t.Context().Done())
		for range 60 {
			time.Sleep(5 * time.Second)
			if store.StoreLog(&raft.Log{Index: 1}) == nil || store.DeleteRange(1, 1) == nil {
				t.Fatal("Raft does not get the error")
			}
		}
	})
}

func TestRaftWaitsAtADamagedEntryUntilASnapshotCoversIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := ledgerStore(t, 30)
		s := mustOpen(t, cfg)
		defer s.Close()
		damageEntry(t, cfg, 25)
		m := disk.NewMonitor(memnet.NewClock(), func() error { return nil })
		read := make(chan error, 1)
		go func() { read <- Watch(s.Store, m, m.Clock, t.Context().Done()).GetLog(25, &raft.Log{}) }()
		time.Sleep(time.Minute)
		if len(read) > 0 || len(s.DamageFound()) == 0 {
			t.Fatalf("Raft has got %d answers, and the node %d reports", len(read), len(s.DamageFound()))
		}
		snapshotOf(t, s, 30)
		time.Sleep(time.Minute)
		if len(read) == 0 || !errors.Is(<-read, raft.ErrLogNotFound) {
			t.Error("the entry does not count as deleted")
		}
	})
}
