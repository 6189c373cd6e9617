package container

import (
	"encoding/json"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	"lanjobs/task/runner/process"
)

// This file has init's part in letting a program save its state.

// stopState describes the first SIGTERM that the command has got.
type stopState struct {
	members process.Stop
	until   time.Duration // by Clock.Awake
}

// listOthers returns all processes of the container but init.
func listOthers() ([]process.Info, error) {
	all, err := process.List()
	return slices.DeleteFunc(all, func(p process.Info) bool { return p.PID == os.Getpid() }), err
}

// noteMembers records which programs are about to get SIGTERM. The caller holds mu.
func (in *containerInit) noteMembers() {
	if in.stop != nil {
		return
	}
	all, _ := listOthers() // without a list, they end with the command
	grace := in.command.StopGrace.Duration()
	margin := min(grace/10, time.Second) // the command's exit code is lost once the guard kills the stand-in
	in.stop = &stopState{members: process.BeforeTerm(in.pid, all, in.command.SavesAfterStop), until: in.clock.Awake() + grace - margin}
	if in.command.SavesAfterStop { // while the last look is still true
		in.stop.members.TermTimed()
	}
	if in.command.HasStopHandler {
		in.stop.members.ExpectRestingShell()
		go in.stop.members.ResumeShell(in.pauseUntil(in.stop.until))
	}
}

// pauseUntil returns a function that waits a moment, and reports whether there is time left.
func (in *containerInit) pauseUntil(end time.Duration) func() bool {
	return func() bool {
		<-in.clock.After(waitPoll)
		return in.clock.Awake() < end
	}
}

// finishHandlers gives the other programs of a stopped command the rest of its grace period.
func (in *containerInit) finishHandlers() {
	in.mu.Lock()
	stop := in.stop
	in.mu.Unlock()
	if stop == nil {
		return
	}
	sleep := func(d time.Duration) { <-in.clock.After(d) }
	stop.members.Finish(in.pauseUntil(stop.until))
	allEnd := in.command.SavesAfterStop && process.AllEnd(listOthers, sleep)
	in.mu.Lock()
	defer in.mu.Unlock()
	in.fate.NeededNoKill = allEnd
}

// answerSteps obeys opSteps.
func (in *containerInit) answerSteps(conn net.Conn) {
	in.mu.Lock()
	stop := in.stop
	in.mu.Unlock()
	answers := json.NewEncoder(conn) // fails only if the guard has given up
	_ = answers.Encode(stop != nil && stop.members.HasLostStep())
	_ = answers.Encode(stop != nil && stop.members.ShellHasLostStep())
}

// terminate obeys opTerm.
func (in *containerInit) terminate() {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.pid == 0 { // the stand-in has not connected yet
		in.fate.Unaware = false
		in.end(nil, ending{})
	}
	in.signal(syscall.SIGTERM)
}

// answerLook obeys opLook.
func (in *containerInit) answerLook(conn net.Conn) {
	in.mu.Lock()
	program, frozen := in.program, in.frozen
	in.mu.Unlock()
	all, err := listOthers()
	var answer process.Writing
	switch {
	case err != nil || program == nil:
		return
	case frozen:
		answer = process.WritingOfStopped(all, program.Dir, in.clock)
	default:
		answer = process.WritingOf(all, program.Dir)
	}
	_ = json.NewEncoder(conn).Encode(answer) // without the answer, nothing is saved
}
