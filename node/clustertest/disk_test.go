package clustertest

import (
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// faultyDisk is the disk of a machine. Its writes can hang or fail.
type faultyDisk struct {
	note   func(format string, values ...any)
	takes  atomic.Int64 // the nanoseconds of a write
	mu     sync.Mutex
	hangs  chan struct{} // closed when the disk responds again; nil while it works
	refuse error
}

// write simulates any disk write. It blocks while the disk hangs, and returns an error while the disk fails.
func (d *faultyDisk) write() error {
	time.Sleep(time.Duration(d.takes.Load()))
	for {
		d.mu.Lock()
		hangs, refuse := d.hangs, d.refuse
		d.mu.Unlock()
		if hangs == nil {
			return refuse
		}
		<-hangs
	}
}

func (d *faultyDisk) slowDown(write time.Duration) {
	d.note("has a disk that needs %s for a write", write)
	d.takes.Store(int64(write))
}

func (d *faultyDisk) hang() {
	d.note("has a disk that hangs")
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hangs = make(chan struct{})
}

func (d *faultyDisk) fail(err error) {
	d.note("has a disk that fails: %v", err)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.refuse = err
}

// mend makes all writes succeed again.
func (d *faultyDisk) mend() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.refuse != nil || d.hangs != nil {
		d.note("has a working disk again")
	}
	d.refuse = nil
	if d.hangs != nil {
		close(d.hangs)
		d.hangs = nil
	}
}

// diskStore is a Raft store whose writes can hang or fail.
type diskStore struct {
	*raft.InmemStore
	disk *faultyDisk
}

func (diskStore) Close() error { return nil }

func (s diskStore) StoreLog(e *raft.Log) error { return s.StoreLogs([]*raft.Log{e}) }

func (s diskStore) StoreLogs(es []*raft.Log) error {
	if err := s.disk.write(); err != nil {
		return err
	}
	return s.InmemStore.StoreLogs(es)
}

func (s diskStore) DeleteRange(first, last uint64) error {
	if err := s.disk.write(); err != nil {
		return err
	}
	return s.InmemStore.DeleteRange(first, last)
}

func (s diskStore) Set(key, value []byte) error {
	if err := s.disk.write(); err != nil {
		return err
	}
	return s.InmemStore.Set(key, value)
}

func (s diskStore) SetUint64(key []byte, value uint64) error {
	if err := s.disk.write(); err != nil {
		return err
	}
	return s.InmemStore.SetUint64(key, value)
}

// diskOf returns what a machine tells others about its disk.
func (c *cluster) diskOf(m *machine) task.DiskTrouble {
	c.t.Helper()
	var r transport.PingReply
	if err := c.net.Caller("n1").Call(c.t.Context(), m.id, transport.MethodPing, &transport.PingRequest{}, &r); err != nil {
		c.t.Fatal(err)
	}
	return r.Disk
}

func (c *cluster) heldBy(m *machine) (held int) {
	if l := c.leader(); l != nil {
		l.core.Ledger.Read(func(s *fsm.State) { held = len(s.Leases.Of(m.id)) })
	}
	return held
}

// A machine whose disk hangs still answers calls. Its tasks are killed before their leases end, the shards move to other machines, and it
// gets no new work until the disk works again.
func TestWorkerWithHungDiskLosesItsLeases(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		c.pace = 20
		id := c.submit("j1", stage("a", 6, 20*task.Second))
		w := c.busyWorker()
		w.disk.hang()
		c.until(time.Minute, "its shards free, and the reason known", func() bool { return c.heldBy(w) == 0 && c.diskOf(w) == task.DiskHangs })
		for range 100 {
			time.Sleep(time.Second)
			if n := c.heldBy(w); n > 0 {
				t.Fatalf("it was given %d shards while its disk hangs", n)
			}
		}
		w.disk.mend()
		c.until(time.Minute, "it works again", func() bool { return c.diskOf(w) == "" })
		c.untilDone(id, 30*time.Minute)
	})
}

// Raft sends heartbeats even while the leader's log hangs. Another machine must take over anyway.
func TestALeaderWhoseDiskHangsOrFailsGivesUpItsLead(t *testing.T) {
	tier.Slow(t)
	for name, harm := range map[string]func(*faultyDisk){
		"hangs": (*faultyDisk).hang, "fails": func(d *faultyDisk) { d.fail(syscall.EIO) }, "is full": func(d *faultyDisk) { d.fail(syscall.ENOSPC) },
	} {
		for _, idle := range []bool{false, true} {
			t.Run(name+map[bool]string{true: ", idle"}[idle], func(t *testing.T) {
				run(t, 3, func(c *cluster) {
					old := c.leader()
					harm(old.disk)
					if !idle {
						go c.submitTo(old)
					}
					c.until(30*time.Second, "another leader", func() bool { l := c.leader(); return l != nil && l != old })
					c.untilDone(c.submit("meanwhile", stage("a", 4, 10*task.Second)), time.Minute)
					c.until(time.Minute, "the leader knows why", func() bool { return c.diskOf(old) != "" })
					if old.core.Raft.Leads() || old.core.Raft.LeaderID() != "" {
						t.Error("it still knows a leader")
					}
					old.disk.mend()
					c.until(time.Minute, "it follows again", func() bool { return old.core.Raft.LeaderID() != "" && c.diskOf(old) == "" })
					if v := c.voting(); !slices.Contains(v, old.id) {
						t.Errorf("%v vote", v)
					}
				})
			})
		}
	}
}

// submitTo makes one try to commit something on a machine.
func (c *cluster) submitTo(m *machine) {
	_, _ = m.core.Propose(c.t.Context(), &fsm.CreateToken{ID: "x", Hash: []byte("x"), TTL: task.Hour, Uses: 1})
}
