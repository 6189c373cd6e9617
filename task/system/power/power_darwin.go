package power

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/reading"
)

func SystemInhibitor() Inhibitor { return caffeinated{"-i"} }

type caffeinated struct{ flags string }

func (caffeinated) Check() error {
	if _, err := os.Stat(caffeinate); err != nil {
		return fmt.Errorf("%s does not exist", caffeinate)
	}
	return nil
}

// Take starts a caffeinate process. With -w it ends when this process does, even after a crash.
func (c caffeinated) Take() (*Lock, error) {
	cmd := exec.Command(caffeinate, c.flags, "-w", strconv.Itoa(os.Getpid()))
	if err := reading.Process.Start("caffeinate", cmd); err != nil {
		return nil, errors.Join(c.Check(), err)
	}
	lost := make(chan struct{})
	go func() {
		_ = cmd.Wait()
		close(lost)
	}()
	return &Lock{What: "idle sleep", Lost: lost, Release: sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		<-lost
	})}, nil
}

// Battery reports whether this machine has a battery, and whether it runs on it now.
func Battery(ctx context.Context) (has, on bool, err error) {
	out, err := reading.Command(ctx, pmset, "-g", "batt").Output()
	if err != nil {
		return false, false, fmt.Errorf("%s: %w", pmset, err)
	}
	has, on = parsePmset(string(out))
	return has, on, nil
}

// WatchSleep notifies s of each sleep until ctx ends. A helper process receives the notices from IOKit. Without it, the node notices a
// sleep after waking, by its clocks.
func WatchSleep(ctx context.Context, clock task.Clock, s Sleeper) error {
	program, err := os.Executable()
	if err == nil && testing.Testing() {
		err = errors.New("a test cannot be its own helper")
	}
	if err != nil {
		s.Watching(err)
		return nil
	}
	watchHelper(ctx, clock, s, program, NoticesCommand)
	return nil
}
