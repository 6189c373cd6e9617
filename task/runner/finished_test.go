//go:build unix

package runner

import (
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
	"lanjobs/task/system/systemtest/tier"
)

func TestExitCodeZeroAfterAStop(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	const (
		ready   = `echo > "$OUT/ready"; `
		forever = `while :; do sleep 0.01 || :; done`
		catches = `trap 'exit 0' TERM; ` + ready + forever
		ignores = `trap '' TERM; ` + ready + `until [ -e "$LANJOBS_STOP" ]; do sleep 0.01; done; sleep 0.5`
		// Like sox, the program installs a handler although its shell ignores the signal. The handler does not call sys.exit, because
		// Python discards that exception if it is raised while an unused file is being closed.
		childCatches = `trap '' TERM; python3 -c 'import os, signal, time
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
print(file=open(os.environ["OUT"] + "/ready", "w"), flush=True)
while True: time.sleep(0.01)'`
	)
	needPrograms(t, "python3")
	b := newTestRunner(t)
	for _, c := range []struct {
		name, script string
		onStop       task.OnStop
		end          task.End
		afterStop    task.StopReason
	}{
		{name: "a handler", script: catches, end: task.EndDrained, afterStop: task.StopDrain},
		{name: "the usual cleanup trap", script: `set +e; trap : EXIT INT TERM; sh -c '` + ready + `exec sleep 600'; echo done`, end: task.EndDrained, afterStop: task.StopDrain},
		{name: "all ignore it", script: ignores, end: task.EndExited},
		{name: "all ignore it, with rerun", script: ignores, onStop: task.OnStopRerun, end: task.EndExited},
		{name: "only the shell ignores it", script: childCatches, end: task.EndDrained, afterStop: task.StopDrain},
		{name: "fail", script: catches, onStop: task.OnStopFail, end: task.EndDrained, afterStop: task.StopDrain},
		{name: "trust", script: catches, onStop: task.OnStopTrust, end: task.EndExited},
	} {
		spec, out := withOut(b, `echo done=yes >> "$LANJOBS_OUTPUT"; `+c.script)
		spec.Stages[0].OnStop = c.onStop
		x := b.start(spec, far())
		b.until("ready", func() bool { return content(out+"/ready") != "" })
		b.r.Stop(x, task.StopDrain, task.Hour)
		e := b.exit(x)
		if o := e.Outcome; o.End != c.end || o.AfterStop != c.afterStop || o.ExitCode != 0 || o.Signal != 0 || e.NotBegun {
			t.Errorf("%s: %+v", c.name, o)
		}
		if isDone := c.end == task.EndExited; isDone != (len(e.Outputs) == 1) {
			t.Errorf("%s: outputs %v", c.name, e.Outputs)
		}
	}
}

func TestNothingButZeroAfterALeaveCanCount(t *testing.T) {
	codes := task.ExitCodes{{From: 1, To: 1, Means: task.ExitOK}}
	for name, e := range map[string]guard.Exit{
		"an ok code":      {Began: true, Reason: task.StopDrain, Code: 1},
		"a signal":        {Began: true, Reason: task.StopDrain, Signal: 15},
		"a cancel":        {Began: true, Reason: task.StopCancel, Unaware: true},
		"a timeout":       {Began: true, Reason: task.StopTimeout, Unaware: true},
		"no start":        {Reason: task.StopDrain, Unaware: true},
		"a kill for room": {Began: true, Reason: task.StopDrain, Unaware: true, OOM: true},
	} {
		r := record{OnStop: task.OnStopTrust, ExitCodes: codes}
		if o := r.judgeStop(&e, outcomeOf(&e)); o.End == task.EndExited || o.AfterStop != "" {
			t.Errorf("%s: %+v", name, o)
		}
	}
}

func TestALateSuccessDoesNotCount(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t)
	acceptsOne := func(s *task.StageSpec) { s.Retry.ExitCodes = task.ExitCodes{{From: 1, To: 1, Means: task.ExitOK}} }
	trusts := func(s *task.StageSpec) { s.OnStop = task.OnStopTrust }
	for _, c := range []struct {
		name      string
		change    func(*task.StageSpec)
		exit      guard.Exit
		isRenewed bool
		want      task.End
	}{
		{name: "exit code 0", exit: guard.Exit{Late: true}, want: task.EndLeaseLost},
		{name: "an accepted code", change: acceptsOne, exit: guard.Exit{Late: true, Code: 1}, want: task.EndLeaseLost},
		{name: "trust", change: trusts, exit: guard.Exit{Late: true, Reason: task.StopLeaseLost}, want: task.EndLeaseLost},
		{name: "unaware of a drain", exit: guard.Exit{Late: true, Reason: task.StopDrain, Unaware: true}, want: task.EndDrained},
		{name: "a failure", exit: guard.Exit{Late: true, Code: 1}, want: task.EndExited},
		{name: "only the node heard of it late", want: task.EndExited},
		{name: "the guard had not read a renewal", exit: guard.Exit{Late: true}, isRenewed: true, want: task.EndExited},
		{name: "a broadcast", change: func(s *task.StageSpec) { s.Broadcast = true }, exit: guard.Exit{Late: true}, want: task.EndExited},
		{name: "on_stop: fail", change: func(s *task.StageSpec) { s.OnStop = task.OnStopFail }, exit: guard.Exit{Late: true}, want: task.EndExited},
	} {
		spec := script("true")
		if c.change != nil {
			c.change(&spec.Stages[0])
		}
		assignment := b.assignment()
		x := assignment.Execution()
		rec, _, err := newRecord(assignment, spec, "nas", b.r.cfg.paths(x).Dir)
		if err != nil {
			t.Fatal(err)
		}
		a := &attempt{x: x, record: rec, assignment: *assignment, deadlines: deadlinesIn(-time.Minute, -time.Minute)}
		if c.isRenewed {
			a.deadlines = far()
		}
		if err := b.r.admit(a); err != nil {
			t.Fatal(err)
		}
		c.exit.Began = true
		b.r.end(a, &c.exit)
		if o := b.exit(x).Outcome; o.End != c.want || o.ExitCode != c.exit.Code || o.AfterStop != "" {
			t.Errorf("%s: %+v", c.name, o)
		}
	}
}

func TestNextAfterAStopFinishesNoItem(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	for onStop, wantSteps := range map[task.OnStop]int{"": 1, task.OnStopRerun: 1, task.OnStopTrust: 2} {
		x := b.startBatch(func(s *task.StageSpec) {
			s.OnStop = onStop
			s.Run = `trap : TERM; ` + eachItem(`sh -c 'echo begun; exec sleep 600' || :`)
		})
		b.until("it has an item", func() bool { return b.log(x, "stdout") != "" })
		b.r.Stop(x, task.StopDrain, task.Hour)
		o := b.exit(x).Outcome
		if o.End != task.EndDrained || o.ExitCode != 0 || len(b.backend.steps) != wantSteps {
			t.Errorf("on_stop %q: %+v, steps %q", onStop, o, b.backend.steps)
		}
	}
}

func TestAKillIsNotTheEndOfABackgroundPipeline(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "bash")
	b := newTestRunner(t)
	const pipeline = `(echo half; sleep 600; :) | (cat > "$OUT/part"; mv "$OUT/part" "$OUT/final") & until [ -s "$OUT/part" ]; do sleep 0.01; done`
	for _, text := range []string{pipeline, `exec 2> >(cat); ` + pipeline, `exec 2> >(cat); ` + pipeline + `; exit 3`} {
		spec, out := withOut(b, text)
		spec.Stages[0].Shell = "bash"
		spec.Stages[0].Lease.StopGrace = 0
		x, e := b.run(spec)
		if exists(out+"/final") || e.Outcome.ExitCode == 0 {
			t.Errorf("%s: half of the data became the final file: %+v", text, e.Outcome)
		}
		b.nothingLeft(x)
	}
}

func TestTheCopiesOfZshFinish(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "zsh")
	b := newTestRunner(t)
	spec, out := withOut(b, `seq 20000 > >(sleep 0.3; cat > "$OUT/copy") > "$OUT/plain"`)
	spec.Stages[0].Shell = "zsh"
	spec.Stages[0].Lease.StopGrace = task.Hour
	b.run(spec)
	for _, name := range []string{"/copy", "/plain"} {
		if lines := strings.Count(content(out+name), "\n"); lines != 20000 {
			t.Errorf("%s has %d lines", name, lines)
		}
	}
}
