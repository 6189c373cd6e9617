package killtimer

import (
	"os/exec"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// newGroup starts a process in a group of its own.
func newGroup(t *testing.T) *exec.Cmd {
	t.Helper()
	cmd := exec.Command("sleep", "600")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { hadSIGKILL(cmd) })
	return cmd
}

// hadSIGKILL ends a process, and reports whether it was killed before.
func hadSIGKILL(cmd *exec.Cmd) bool {
	_ = cmd.Process.Signal(syscall.SIGTERM) // fails if it has ended
	_ = cmd.Wait()
	return wasKilled(cmd)
}

func mustAttach(t *testing.T, timer *Timer, groups *Groups, cmd *exec.Cmd) {
	t.Helper()
	if err := timer.Attach(groups, cmd.Process.Pid); err != nil {
		t.Fatal(err)
	}
}

func TestClosingEitherEndKillsTheGroup(t *testing.T) {
	for _, readFirst := range []bool{true, false} {
		var groups Groups
		cmd := newGroup(t)
		mustAttach(t, &Timer{}, &groups, cmd)
		first, second := groups.pipes[0].write, groups.pipes[0].read
		if readFirst {
			first, second = second, first
		}
		_ = unix.Close(first)
		_ = unix.Close(second)
		if !hadSIGKILL(cmd) {
			t.Errorf("read end first: %t: the group lives on", readFirst)
		}
	}
}

func TestReusedPipeKillsOnlyItsNewGroup(t *testing.T) {
	var timer Timer
	var groups Groups
	earlier, later := newGroup(t), newGroup(t)
	mustAttach(t, &timer, &groups, earlier)
	timer.Release(&groups)
	mustAttach(t, &timer, &groups, later)
	if len(timer.spare) != 0 {
		t.Error("the pipe was not used again")
	}
	copied, err := unix.Dup(groups.pipes[0].write) // as by a fork
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(copied)
	timer.Kill(&groups)
	if old, attached := hadSIGKILL(earlier), hadSIGKILL(later); old || !attached {
		t.Errorf("killed the earlier group: %t, the later one: %t", old, attached)
	}
}

func TestEndedGroupsMakeRoomForNewOnes(t *testing.T) {
	var timer Timer
	var groups Groups
	defer timer.Kill(&groups)
	first := newGroup(t)
	mustAttach(t, &timer, &groups, first)
	for range maxGroups - 1 {
		mustAttach(t, &timer, &groups, newGroup(t))
	}
	extra := newGroup(t)
	if timer.Attach(&groups, extra.Process.Pid) == nil {
		t.Error("there is no limit")
	}
	hadSIGKILL(first)
	mustAttach(t, &timer, &groups, extra)
}
