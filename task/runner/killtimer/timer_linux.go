package killtimer

import (
	"errors"
	"os"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"lanjobs/task/system/sysclock"
)

// Timer holds the POSIX timers of this process, and the pipes that no task uses. Apart from NoteSleep, its methods must not overlap.
//
// A nil Timer is valid, and does nothing.
type Timer struct {
	times Times
	slept atomic.Int64 // by how many nanoseconds the boot clock is ahead of the monotonic clock

	continues, first, last posixTimer

	spare []killPipe // at most maxSpare; any more are closed
}

// Open makes the timers, which are off. They last as long as the process, and no child inherits them.
func Open() (*Timer, error) {
	t := &Timer{}
	t.slept.Store(int64(sysclock.Slept()))
	if err := t.continues.create(unix.CLOCK_BOOTTIME, unix.SIGCONT); err != nil {
		return nil, err
	}
	if err := t.first.create(unix.CLOCK_MONOTONIC, unix.SIGKILL); err != nil {
		return nil, err
	}
	if err := t.last.create(unix.CLOCK_BOOTTIME, unix.SIGKILL); err != nil {
		return nil, err
	}
	return t, nil
}

// NoteSleep lets later calls of Set allow for the time that the machine has slept. Call it before you read the time by which you choose
// the tasks for Set: otherwise a sleep in between could move Times.First into the past. Only one goroutine may call it.
func (t *Timer) NoteSleep() {
	if t != nil {
		t.slept.Store(max(t.slept.Load(), int64(sysclock.Slept()))) // a reading is never too high, but often a little too low
	}
}

// Times returns what was last set.
func (t *Timer) Times() Times {
	if t == nil {
		return Times{}
	}
	return t.times
}

// Set moves the timers. It makes a system call only for those that change.
func (t *Timer) Set(times Times) error {
	if t == nil {
		return nil
	}
	t.times = times
	var first time.Duration
	if times.First != 0 {
		first = max(time.Duration(times.First)-time.Duration(t.slept.Load()), 1) // 0 would turn the timer off
	}
	return errors.Join(t.first.set(first), t.last.set(time.Duration(times.Last)), t.continues.set(time.Duration(times.Continue)))
}

// posixTimer sends a signal to this process.
type posixTimer struct {
	id int32
	at time.Duration // a reading of its clock; 0 if it is off
}

// sigevent is the kernel's struct of that name, which has 64 bytes on all CPUs.
type sigevent struct {
	_      uintptr // a value for the signal's handler
	signal int32
	_      int32 // 0 is SIGEV_SIGNAL
	_      [64 - 8 - unsafe.Sizeof(uintptr(0))]byte
}

func (p *posixTimer) create(clock uintptr, signal unix.Signal) error {
	event := sigevent{signal: int32(signal)}
	_, _, errno := unix.RawSyscall(unix.SYS_TIMER_CREATE, clock, uintptr(unsafe.Pointer(&event)), uintptr(unsafe.Pointer(&p.id)))
	if errno != 0 {
		return os.NewSyscallError("timer_create", errno)
	}
	return nil
}

// set makes the timer fire when its clock reads at. In a time namespace, the kernel takes that for a time of the namespace.
func (p *posixTimer) set(at time.Duration) error {
	if at == p.at {
		return nil
	}
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(at))}
	_, _, errno := unix.RawSyscall6(unix.SYS_TIMER_SETTIME, uintptr(p.id), unix.TIMER_ABSTIME, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
	if errno != 0 {
		return os.NewSyscallError("timer_settime", errno)
	}
	p.at = at
	return nil
}
