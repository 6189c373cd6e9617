package runner

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// These helpers need the right to trace processes.

// stall keeps a process from running until resume is called, as a lack of memory does. Unlike SIGSTOP, that does not end with SIGCONT. If
// the process is killed meanwhile, its parent does not hear of it before resume.
func (p *place) stall(pid int) (resume func()) {
	p.t.Helper()
	attached, release, released := make(chan error), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(released)
		runtime.LockOSThread() // the tracer is a thread
		defer runtime.UnlockOSThread()
		threads, err := traceThreads(pid)
		attached <- err
		<-release
		for _, thread := range slices.Backward(threads) { // the first thread can be reaped only after all others
			if unix.PtraceDetach(thread) != nil {
				_, _ = unix.Wait4(thread, nil, unix.WALL, nil) // it was killed
			}
		}
	}()
	resume = sync.OnceFunc(func() {
		close(release)
		<-released
	})
	p.t.Cleanup(resume)
	err := <-attached
	if errors.Is(err, unix.EPERM) {
		p.t.Skip("tracing is not allowed here")
	}
	if err != nil {
		p.t.Fatal(err)
	}
	return resume
}

// traceThreads stops all threads of a process, and returns them. The first thread comes first.
func traceThreads(pid int) (threads []int, err error) {
	for next := pid; next != 0; next = otherThread(pid, threads) {
		if err := unix.PtraceSeize(next); err != nil {
			return threads, err
		}
		threads = append(threads, next)
		if err := unix.PtraceInterrupt(next); err != nil {
			return threads, err
		}
		if _, err := unix.Wait4(next, nil, unix.WALL, nil); err != nil {
			return threads, err
		}
	}
	return threads, nil
}

// otherThread returns a thread of a process that is not among the known ones, or 0.
func otherThread(pid int, known []int) int {
	entries, _ := os.ReadDir("/proc/" + itoa(pid) + "/task") // none if the process has ended
	for _, e := range entries {
		thread, _ := strconv.Atoi(e.Name())
		if !slices.Contains(known, thread) {
			return thread
		}
	}
	return 0
}

// awaitAttached waits until the kernel would kill the group of a process with the guard.
func (p *place) awaitAttached(guard int, pid string) {
	p.t.Helper()
	number, _ := strconv.Atoi(pid)
	group, err := unix.Getpgid(number)
	if err != nil {
		p.t.Fatal(err)
	}
	process, err := unix.PidfdOpen(guard, 0)
	if err != nil {
		p.t.Skipf("tracing is not allowed here: %v", err)
	}
	defer unix.Close(process)
	until(p.t, "process "+pid+" is attached to the kill timer", func() bool {
		entries, _ := os.ReadDir("/proc/" + itoa(guard) + "/fd")
		return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return p.signalledBy(process, e.Name()) == group })
	})
}

// signalledBy returns the process or group that a descriptor of another process sends signals to, or 0.
func (p *place) signalledBy(process int, descriptor string) int {
	theirs, _ := strconv.Atoi(descriptor)
	fd, err := unix.PidfdGetfd(process, theirs, 0)
	if errors.Is(err, unix.EPERM) || errors.Is(err, unix.ENOSYS) {
		p.t.Skipf("tracing is not allowed here: %v", err)
	}
	if err != nil {
		return 0
	}
	defer unix.Close(fd)
	var owner struct{ kind, id int32 } // F_GETOWN would return a low group like an error
	_, _, _ = unix.Syscall(unix.SYS_FCNTL, uintptr(fd), unix.F_GETOWN_EX, uintptr(unsafe.Pointer(&owner)))
	return int(owner.id)
}
