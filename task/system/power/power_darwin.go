package power

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"sync"

	"lanjobs/task"
)

// caffeinate is the macOS program that prevents an idle machine from sleeping. macOS still sleeps when the lid is closed or a
// person selects "Sleep".
const caffeinate = "/usr/bin/caffeinate"

func SystemInhibitor() Inhibitor { return caffeinated{} }

type caffeinated struct{}

func (caffeinated) Check() error {
	if _, err := os.Stat(caffeinate); err != nil {
		return fmt.Errorf("%s does not exist", caffeinate)
	}
	return nil
}

// Take starts a caffeinate process. With -w it ends when this process does, even after a crash.
func (c caffeinated) Take() (*Hold, error) {
	cmd := exec.Command(caffeinate, "-i", "-w", strconv.Itoa(os.Getpid()))
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(c.Check(), err)
	}
	lost := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		close(lost)
	}()
	return &Hold{What: "idle sleep", Lost: lost, Release: sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		<-lost
	})}, nil
}

// Battery reports whether this machine has a battery, and whether it runs on it now.
func Battery() (has, on bool) {
	out, err := exec.Command("/usr/bin/pmset", "-g", "batt").Output()
	if err != nil {
		return false, false
	}
	return parsePmset(string(out))
}

// WatchSleep reports that sleeps are not announced. macOS announces them only to programs that use its own frameworks, which need cgo. The
// node notices a sleep after waking, by its clocks; until then tasks are stopped by the deadlines of their leases.
func WatchSleep(_ context.Context, _ task.Clock, s Sleeper) error {
	s.Watching(errors.New("this system does not tell lanjobs before it sleeps, so lanjobs notices a sleep only afterwards"))
	return nil
}
