package disk

import (
	"context"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport/memnet"
)

// triedDisk is a running Monitor with controls for the test.
type triedDisk struct {
	*Monitor
	clock *memnet.Clock
	busy  atomic.Bool
	tries atomic.Int64
	hangs atomic.Pointer[chan struct{}]
	err   atomic.Pointer[error]
}

// onDisk runs f beside a Monitor in virtual time.
func onDisk(t *testing.T, f func(d *triedDisk)) {
	synctest.Test(t, func(t *testing.T) {
		d := &triedDisk{clock: memnet.NewClock()}
		d.Monitor = NewMonitor(d.clock, func() error {
			d.tries.Add(1)
			if hangs := d.hangs.Load(); hangs != nil {
				<-*hangs
			}
			if err := d.err.Load(); err != nil {
				return *err
			}
			return nil
		})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go d.Run(ctx, d.busy.Load, func(task.DiskTrouble) {})
		f(d)
	})
}

func (d *triedDisk) hang() (mend func()) {
	hangs := make(chan struct{})
	d.hangs.Store(&hangs)
	return func() { d.hangs.Store(nil); close(hangs) }
}

func TestIdleDiskGetsNoTestWrites(t *testing.T) {
	onDisk(t, func(d *triedDisk) {
		time.Sleep(time.Hour)
		d.tries.Store(0)
		time.Sleep(10 * time.Hour)
		if n := d.tries.Load(); n > 0 {
			t.Errorf("%d tries in ten quiet hours: it cannot sleep", n)
		}
		d.busy.Store(true)
		time.Sleep(time.Minute)
		if d.tries.Load() == 0 {
			t.Error("it is not tried while the machine holds leases")
		}
	})
}

func TestHangingDiskIsDetectedAndRecovers(t *testing.T) {
	onDisk(t, func(d *triedDisk) {
		d.busy.Store(true)
		mend := d.hang()
		time.Sleep(20 * time.Second)
		if d.Trouble() != task.DiskHangs || !d.Late() {
			t.Errorf("%q, late %v", d.Trouble(), d.Late())
		}
		mend()
		time.Sleep(time.Second)
		if d.Trouble() != "" || d.Late() {
			t.Errorf("it answers, and is said to have trouble: %q, late %v", d.Trouble(), d.Late())
		}
	})
}

// A slow Raft write triggers a disk test. The leader steps down, but the worker continues as long as the disk answers.
func TestSlowLogEndsLeadershipButKeepsLeases(t *testing.T) {
	onDisk(t, func(d *triedDisk) {
		over := make(chan struct{})
		go func() { _ = d.Record(func() error { <-over; return nil }) }()
		time.Sleep(30 * time.Second)
		if !d.Late() || d.Trouble() != "" {
			t.Errorf("late %v, %q", d.Late(), d.Trouble())
		}
		close(over)
		time.Sleep(time.Second)
		if d.Late() {
			t.Error("late after the write has ended")
		}
	})
}

// Neither a sleep nor a freeze in the middle of a write is the disk's fault.
func TestFreezeIsNotADiskProblem(t *testing.T) {
	onDisk(t, func(d *triedDisk) {
		d.busy.Store(true)
		mend := d.hang()
		defer mend()
		time.Sleep(6 * time.Second) // a test write is pending now
		for _, stop := range []func(){d.clock.Freeze, d.clock.Suspend} {
			stop()
			time.Sleep(time.Hour)
			d.clock.Resume()
			time.Sleep(100 * time.Millisecond)
			if d.Trouble() != "" || d.Late() {
				t.Errorf("after the thaw: %q, late %v", d.Trouble(), d.Late())
			}
		}
	})
}

func TestWriteErrorsAreClassified(t *testing.T) {
	for err, want := range map[error]task.DiskTrouble{
		syscall.ENOSPC: task.DiskFull, syscall.EROFS: task.DiskReadOnly, syscall.EIO: task.DiskFailed, syscall.ENOENT: task.DiskFailed,
	} {
		onDisk(t, func(d *triedDisk) {
			d.busy.Store(true)
			d.err.Store(&err)
			time.Sleep(10 * time.Second)
			if d.Trouble() != want || !d.Late() {
				t.Errorf("%v: %q, late %v", err, d.Trouble(), d.Late())
			}
			d.err.Store(nil)
			time.Sleep(5 * time.Second)
			if d.Trouble() != "" {
				t.Errorf("%v is over, and it says %q", err, d.Trouble())
			}
		})
	}
}
