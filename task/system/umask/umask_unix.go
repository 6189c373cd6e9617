//go:build unix

package umask

import (
	"io/fs"
	"runtime"
	"sync"
	"syscall"
)

// own is read before any goroutine creates a file, because reading a umask means changing it.
var own = func() fs.FileMode {
	mask := syscall.Umask(int(Bits))
	syscall.Umask(mask)
	return fs.FileMode(mask)
}()

// shared is locked for writing while the whole process has the umask of one task.
var shared sync.RWMutex

// Fork calls fork, whose child gets the bits of mask in addition to the umask of this process. All tasks must start through it, also with the
// mask 0, or they could inherit the umask of another.
//
// Where a thread cannot have its own umask, other forks wait meanwhile, and a file that this process creates at that moment is private.
func Fork(mask fs.FileMode, fork func() (pid int, err error)) (pid int, err error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if mask == 0 || separateThread() {
		shared.RLock()
		defer shared.RUnlock()
	} else {
		shared.Lock()
		defer shared.Unlock()
	}
	if mask != 0 {
		syscall.Umask(int(own | mask))
		defer syscall.Umask(int(own))
	}
	return fork()
}
