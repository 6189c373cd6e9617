package runner

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/output"
	"lanjobs/task/runner/setup"
)

// deliver sends the Exit of each ended attempt to the reader of Exits. An attempt that saves results does not delay the others.
func (r *Runner) deliver(ended []*attempt) {
	send := func(a *attempt) {
		if exit := r.exitOf(a); r.ctx.Err() == nil { // if Close interrupted the saving, the restarted node repeats it
			select {
			case <-r.ctx.Done():
			case r.exits <- exit:
			}
		}
	}
	for _, a := range ended {
		switch {
		case r.ctx.Err() != nil:
		case a.hasResults():
			r.wg.Go(func() { send(a) })
		default:
			send(a)
		}
	}
}

// exitOf builds the Exit of an ended attempt, with its outputs and the end of its log. It first closes the task's HTTP endpoint,
// so that leftover processes of the task cannot save more data afterwards.
func (r *Runner) exitOf(a *attempt) Exit {
	r.mu.Lock()
	e, exit := a.endpoint, *a.exit
	if exit.Reason == "" && exit.Signal != 0 && a.killing {
		exit.Reason = a.stop // the guard process was frozen and does not know that the node killed the task
	}
	r.mu.Unlock()
	if e != nil {
		e.Close()
	}
	out := Exit{Assignment: a.assignment, Silent: exit.Silent, Outcome: outcomeOf(&exit)}
	if a.outcome != nil {
		out.Outcome = *a.outcome
	}
	if a.succeeded(out.Outcome) {
		kvs, err := readOutputs(r.cfg.paths(a.x).Output)
		if err != nil {
			out.Outcome.ExitCode = task.DataError
			out.Outcome.Message = task.OneLine(fmt.Sprintf("exit %d, but its LANJOBS_OUTPUT file is invalid: %v", exit.Code, err))
		}
		out.Outputs = kvs
	}
	if a.succeeded(out.Outcome) && a.hasResults() {
		out.Outcome = r.saveResults(a, out.Outcome)
	}
	if o := &out.Outcome; o.End == task.EndExited && o.ExitCode == setup.NotFound && o.Message == "" && a.record.ExitCodes.Meaning(setup.NotFound) != task.ExitOK {
		o.Message = task.OneLine(setup.NotFoundIn(r.cfg.NodeName, strings.TrimPrefix(a.record.Path, r.preparer.commands+string(filepath.ListSeparator))))
	}
	if wantsTail(out.Outcome) {
		out.Outcome.Tail = output.Tail(files.LogDir(r.cfg.Dir), a.x, task.MaxTailBytes)
	}
	if o := &out.Outcome; a.record.Workspace != nil && o.End == task.EndExited && o.Message == "" && strings.Contains(o.Tail, "Permission denied") {
		o.Message = "files that are sent to a task are read-only; to change one, copy it first"
	}
	return out
}

// logPoll is how often ReadLog checks the log of a running attempt for new output while it waits.
const logPoll = 100 * time.Millisecond

// ReadLog returns output of an attempt, also while it runs. If there is none yet, it waits for up to q.Hold. If this machine has no log of
// the attempt, the error is task.ErrNotFound.
func (r *Runner) ReadLog(ctx context.Context, q output.Query) (output.Piece, error) {
	until := r.clock.Awake() + q.Hold.Duration()
	for {
		over := r.untilEnd(q.Execution) // check before reading, so that the task's last output is not missed
		running := over != nil
		p, err := output.Read(files.LogDir(r.cfg.Dir), q)
		if errors.Is(err, task.ErrNotFound) && running {
			err = nil // the task has printed nothing yet
		}
		p.Done = p.Done && !running
		if err != nil || len(p.Data) > 0 || p.Done || r.clock.Awake() >= until {
			return p, err
		}
		if !bell.WaitFor(ctx, r.clock, logPoll, over) {
			return p, ctx.Err()
		}
	}
}

// untilEnd returns a channel that is closed when an attempt ends, or nil if it is not running.
func (r *Runner) untilEnd(x task.ExecutionID) <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.attempts[x]
	if a == nil || a.ended {
		return nil
	}
	return a.over.Changed()
}
