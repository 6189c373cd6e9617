// make chaos lays this file into package cli/commands/nodeadmin, so that each node has a wall clock that the test can set at any moment. skew.c does that
// for an unchanged program, but a traced process cannot be frozen or killed like an ordinary one.

package nodeadmin

import (
	"os"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"lanjobs/cli/command"
	"lanjobs/cli/tests/wrongclock"
	"lanjobs/node/machine/local"
	"lanjobs/task"
)

// clockFile is the content of the file $WRONG_CLOCK.
type clockFile struct {
	seconds atomic.Int64 // by which the clock is ahead
	reads   atomic.Int64 // of the clock while it was wrong
}

type wrongClock struct {
	task.Clock
	file *clockFile
}

func (c wrongClock) Wall() time.Time {
	ahead := c.file.seconds.Load()
	if ahead != 0 {
		c.file.reads.Add(1)
	}
	return wrongclock.Shift(c.Clock.Wall(), ahead)
}

func nodeConfig(c *command.Call) (local.Config, error) {
	cfg, err := trueNodeConfig(c)
	if err != nil {
		return cfg, err
	}
	f, err := os.OpenFile(os.Getenv("WRONG_CLOCK"), os.O_RDWR, 0)
	if err != nil {
		return cfg, err
	}
	defer f.Close()
	shared, err := syscall.Mmap(int(f.Fd()), 0, int(unsafe.Sizeof(clockFile{})), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err == nil {
		cfg.Clock = wrongClock{cfg.Clock, (*clockFile)(unsafe.Pointer(&shared[0]))}
	}
	return cfg, err
}
