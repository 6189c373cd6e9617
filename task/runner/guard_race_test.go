//go:build unix

package runner

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
)

// A guard process that freezes during the handshake must not block the start of the node forever.
func TestGuardThatStopsInTheMiddleOfAHandshake(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	noGuards(t, b.cfg.Dir)
	frozen := exec.Command("sleep", "600")
	if err := frozen.Start(); err != nil {
		t.Fatal(err)
	}
	card := &guard.Hello{ID: "000000f0", Pid: frozen.Process.Pid}
	j, err := guard.CreateJournal(files.JournalPath(b.cfg.Dir, card.ID), card)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("unix", b.r.guards.socket(card.ID))
	if err != nil {
		t.Fatal(err)
	}
	conns := make(chan net.Conn, 1)
	go func() {
		if conn, err := l.Accept(); err == nil {
			conns <- conn
			_ = guard.NewOutbox(conn).Send(&guard.Message{Op: guard.OpHello, Hello: card})
		}
	}()
	opened := make(chan struct{})
	go func() { b.open(); close(opened) }()
	select {
	case <-opened:
	case <-time.After(untilBound):
		t.Error("the node waits for it for ever")
		_ = (<-conns).Close()
		<-opened
		_ = frozen.Process.Kill()
	}
	if err := frozen.Wait(); err == nil {
		t.Error("it was not killed")
	}
	_ = errors.Join(l.Close(), j.Close())
}

// A machine that is swapping can stall a guard that has just started. That must not cost the task an attempt.
func TestSlowNewGuardIsNotKilled(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	exe := filepath.Join(t.TempDir(), "lanjobs")
	mkfifo(t, exe+".out")
	stall := fmt.Sprintf(`#!/bin/sh
'%s' "$@" > "$0.out" &
read ready < "$0.out"
kill -STOP $!
echo "$ready"
sleep %d
kill -CONT $!
`, self(t), helloTimeout/time.Second+1)
	syscall.ForkLock.RLock() // a child of a parallel test must not inherit the open file, or running it fails with "text file busy"
	err := os.WriteFile(exe, []byte(stall), 0o700)
	syscall.ForkLock.RUnlock()
	if err != nil {
		t.Fatal(err)
	}
	b := newTestRunner(t, func(c *Config) { c.Exe = exe })
	if _, e := b.run(script("true")); e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
		t.Errorf("outcome %+v", e.Outcome)
	}
}

// A restarted node hears the pid of a command that ended long ago. If the guard then dies, that pid says nothing.
func TestPidOfAnEndedAttemptIsNotKilled(t *testing.T) {
	tier.Medium(t)
	b, other := newTestRunner(t), exec.Command("sleep", "600")
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	x, _ := b.run(command("true"))
	b.r.mu.Lock()
	a := b.r.attempts[x]
	a.pid, a.pidHeard = other.Process.Pid, sysclock.New().Boot()
	b.r.mu.Unlock()
	b.r.killTrees([]*attempt{a}, 0, "")
	_ = other.Process.Signal(syscall.SIGTERM)
	if _ = other.Wait(); other.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGTERM {
		t.Errorf("the other process: %s", other.ProcessState)
	}
}
