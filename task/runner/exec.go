package runner

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/async"
)

// This file ties an exec (task/exec.go) to its target. An exec is an attempt of its own, with its own private directory, endpoint, log and
// processes. It shares only the working directory, the user and the PATH of its target.

const (
	// execLinger is how long an exec may outlive its target. One that has killed the target must still return its own exit code.
	execLinger = 2 * time.Second
	// execGrace is how long it may then take to stop.
	execGrace = task.Second
)

// surroundings is what an exec takes from its target.
type surroundings struct {
	workdir        string
	path           string // "" for a task in a container, whose PATH names the folders of its image
	owner          files.Owner
	secrets        []task.KV // the exec can read them from the task's files and processes
	hasLostSecrets bool
}

// beside returns the stage of an exec, completed from the record of its target. Each error ends the exec before it has begun.
func (r *Runner) beside(exec *attempt, stage *task.StageSpec) (*task.StageSpec, error) {
	around, err := r.surroundingsOf(exec.record.Target)
	if err != nil {
		return nil, err
	}
	exec.record.masker.Add(around.secrets...)
	exec.record.isUnmaskable = around.hasLostSecrets
	completed := *stage
	completed.User, err = r.preparer.userWith(around.owner)
	if err != nil {
		return nil, err
	}
	completed.Workdir = task.EscapeVars(around.workdir)
	completed.MissingWorkdir = ""
	if around.path != "" {
		completed.Env = append(slices.Clone(stage.Env), task.KV{Name: "PATH", Value: task.EscapeVars(around.path)})
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.endWithTarget(exec)
	return &completed, nil
}

// surroundingsOf returns where and as whom an attempt runs, and keeps its folder from being used again.
func (r *Runner) surroundingsOf(fence task.Fence) (surroundings, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	target := r.attempts[fence.Execution()]
	switch {
	case target == nil || target.ended:
		return surroundings{}, execRefusal("the task no longer runs")
	case !target.started:
		return surroundings{}, execRefusal("the task has not started yet: it fetches its files, or waits for its setup or for a slot")
	}
	target.hasHadExec.Store(true)
	return surroundings{workdir: target.record.Info.Workdir, path: target.record.Path, owner: target.record.Owner,
		secrets: target.record.masker.Values(), hasLostSecrets: target.record.hasLostSecrets()}, nil
}

// userWith returns what a job must write as its user to run as an owner. It goes by the present rules of this machine, so an exec gets no
// more rights than a new job would. That rules out a permitted launcher, and a user who is no longer allowed.
func (pr *preparer) userWith(owner files.Owner) (string, error) {
	for _, name := range slices.Concat([]string{""}, pr.cfg.AllowUsers) {
		u, err := pr.userFor(&record{}, &task.StageSpec{User: name})
		if err == nil && u.Owner() == owner {
			return name, nil
		}
	}
	return "", execRefusal("the task runs as a user that %s gives to no new job (--run-as, --allow-user)", pr.cfg.NodeName)
}

func execRefusal(format string, args ...any) error {
	return &workspace.Ended{End: task.EndStartFailed, Message: task.OneLine(fmt.Sprintf(format, args...))}
}

// explainForExec replaces the errors whose advice is for the author of a job. It returns other errors as they are.
func (rec *record) explainForExec(err error) error {
	bad, _ := errors.AsType[*preflight.StartError](err)
	switch {
	case rec.Target == 0 || bad == nil:
		return err
	case bad.Lacks.Kind == task.NeedFolder:
		return execRefusal("the task's folder is gone, or its disk does not answer")
	case bad.Lacks.Kind == task.NeedProgram && bad.Code == preflight.NotFound:
		return &preflight.StartError{Code: bad.Code, Text: fmt.Sprintf("no program %q on the task's PATH. For one in its folder, write ./ before the name", bad.Lacks.Name)}
	}
	return err
}

// endWithTarget stops an exec soon after its target has ended. A command such as tail -f would otherwise run for ever in a deleted folder.
// The target does not wait for this. The caller holds mu.
func (r *Runner) endWithTarget(exec *attempt) {
	if r.closed || exec.ended {
		return
	}
	var targetEnd <-chan struct{}
	if target := r.attempts[exec.record.Target.Execution()]; target != nil && !target.ended {
		target.hasHadExec.Store(true)
		targetEnd = target.over.Changed()
	}
	execEnd := exec.over.Changed()
	r.wg.Go(func() {
		if targetEnd != nil {
			select {
			case <-targetEnd:
			case <-execEnd:
			case <-r.ctx.Done():
			}
		}
		if async.WaitFor(r.ctx, r.clock, execLinger, execEnd) {
			r.stopOrphan(exec)
		}
	})
}

// stopOrphan stops an exec whose target has ended, unless it has ended or is stopping already.
func (r *Runner) stopOrphan(exec *attempt) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if exec.ended || exec.stop != "" {
		return
	}
	exec.outcome = &task.Outcome{End: task.EndCancelled, Message: "the task has ended"}
	exec.halt(task.StopCancel, execGrace, r.clock.Boot())
}

// removeAfterExecs has the files of a forgotten attempt removed once its execs have ended. Windows does not delete a folder that is the
// working directory of a process. The caller holds mu.
func (r *Runner) removeAfterExecs(target *attempt) {
	var ends []<-chan struct{}
	if target.hasHadExec.Load() {
		for _, exec := range r.attempts {
			if exec.record.Target == target.assignment.Fence && !exec.ended {
				ends = append(ends, exec.over.Changed())
			}
		}
	}
	if len(ends) == 0 || r.closed {
		r.cleaner.trash.Add(target.x)
		return
	}
	r.wg.Go(func() {
		for _, end := range ends {
			if !async.Wait(r.ctx, end) {
				return // the next Open removes the files
			}
		}
		r.cleaner.trash.Add(target.x)
	})
}
