package power

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"

	"lanjobs/task"
)

var setThreadExecutionState = windows.NewLazySystemDLL("kernel32.dll").NewProc("SetThreadExecutionState")

// Flags of SetThreadExecutionState (winbase.h).
const (
	esSystemRequired = 0x00000001
	esContinuous     = 0x80000000
)

func SystemInhibitor() Inhibitor { return executionState{} }

// executionState keeps Windows awake with SetThreadExecutionState. The setting is per thread, so each Lock has a thread.
type executionState struct{}

func (executionState) Check() error { return setThreadExecutionState.Find() }

func (executionState) Take() (*Lock, error) {
	taken := make(chan error)
	release := make(chan struct{})
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		runtime.LockOSThread() // never unlocked, so the thread exits with this goroutine and stops keeping Windows awake
		if was, _, err := setThreadExecutionState.Call(esContinuous | esSystemRequired); was == 0 {
			taken <- errors.Join(errors.New("SetThreadExecutionState"), err)
			return
		}
		taken <- nil
		<-release
		_, _, _ = setThreadExecutionState.Call(esContinuous)
	}()
	if err := <-taken; err != nil {
		return nil, err
	}
	return &Lock{What: "idle sleep", Release: sync.OnceFunc(func() {
		close(release)
		<-gone
	})}, nil
}

var (
	powrprof         = windows.NewLazySystemDLL("powrprof.dll")
	registerSuspend  = powrprof.NewProc("PowerRegisterSuspendResumeNotification")
	unregisterResume = powrprof.NewProc("PowerUnregisterSuspendResumeNotification")
)

// Constants for the power notifications of Windows (winuser.h).
const (
	deviceNotifyCallback  = 2
	pbtSuspend            = 4
	pbtResumeSuspend      = 7
	pbtResumeAutomatic    = 18
	windowsSleepBudget    = 1500 * time.Millisecond // Windows allows two seconds to prepare for a sleep
	notificationsOldError = "this version of Windows does not tell lanjobs before it sleeps"
)

// suspendCallback is created only once, because callbacks can never be freed. It notifies sleeper.
var suspendCallback = sync.OnceValue(func() uintptr {
	return windows.NewCallback(func(_ uintptr, kind uintptr, _ uintptr) uintptr {
		switch s := sleeper.Load(); {
		case s == nil:
		case kind == pbtSuspend:
			(*s).Sleeps(windowsSleepBudget)
		case kind == pbtResumeSuspend || kind == pbtResumeAutomatic:
			(*s).Woke()
		}
		return 0
	})
})

var sleeper atomic.Pointer[Sleeper]

// WatchSleep notifies s of each sleep until ctx ends. Windows calls s from a thread of its own and waits until it returns.
func WatchSleep(ctx context.Context, _ task.Clock, s Sleeper) error {
	if err := registerSuspend.Find(); err != nil {
		s.Watching(fmt.Errorf("%s: %w", notificationsOldError, err))
		return nil
	}
	sleeper.Store(&s)
	params := struct{ callback, context uintptr }{callback: suspendCallback()}
	var handle uintptr
	if code, _, _ := registerSuspend.Call(deviceNotifyCallback, uintptr(unsafe.Pointer(&params)), uintptr(unsafe.Pointer(&handle))); code != 0 {
		s.Watching(fmt.Errorf("%s: %w", notificationsOldError, windows.Errno(code)))
		return nil
	}
	s.Watching(nil)
	<-ctx.Done()
	_, _, _ = unregisterResume.Call(handle)
	sleeper.Store(nil)
	return nil
}

var getSystemPowerStatus = windows.NewLazySystemDLL("kernel32.dll").NewProc("GetSystemPowerStatus")

// Battery reports whether this machine has a battery, and whether it runs on it now.
func Battery(context.Context) (has, on bool, err error) {
	var status struct {
		acLine, battery, percent, system byte
		lifeTime, fullLifeTime           uint32
	}
	const none, unknown = 128, 255
	if ok, _, err := getSystemPowerStatus.Call(uintptr(unsafe.Pointer(&status))); ok == 0 {
		return false, false, err
	}
	has = status.battery&none == 0 && status.battery != unknown
	return has, has && status.acLine == 0, nil
}
