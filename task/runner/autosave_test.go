//go:build unix

package runner

import (
	"context"
	"io/fs"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
)

// stateCarrier keeps the file state of the last checkpoint.
type stateCarrier struct {
	carrier
	state atomic.Value
}

func (c *stateCarrier) Save(ctx context.Context, w *workspace.Workspace, b workspace.FileSet) error {
	text, _ := fs.ReadFile(w, "state")
	defer c.state.Store(string(text))
	return c.carrier.Save(ctx, w, b)
}

func (c *stateCarrier) last() string {
	text, _ := c.state.Load().(string)
	return text
}

func newSavingRunner(t *testing.T) (*testRunner, *stateCarrier) {
	stored := &stateCarrier{}
	return newTestRunner(t, func(c *Config) { c.Carrier = stored }), stored
}

func savedEvery(period task.Millis, text string) *task.Spec {
	return job(func(s *task.StageSpec) {
		s.Run = text
		s.CheckpointFiles = []string{"state", "log"}
		s.CheckpointEvery = period
		s.Lease.StopGrace = task.Minute
	})
}

// idle is the end of a script that waits for its signal.
const idle = `sleep 600 & echo ready; wait`

// savesAtSIGTERM starts a program that keeps a log open, and outlives its shell.
const savesAtSIGTERM = `sh -c 'trap "sleep 0.2; echo late > state; exit" TERM; exec 3> log; echo early > state; ` + idle + `'; echo never`

func (b *testRunner) awaitReady(x task.ExecutionID) {
	b.tb.Helper()
	b.until("the task is ready", func() bool { return strings.Contains(b.log(x, ""), "ready") })
}

func TestFilesAreSavedWithoutACallAlsoAfterARestart(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b, stored := newSavingRunner(t)
	x := b.start(savedEvery(task.Second, savesAtSIGTERM), far())
	b.until("the running task is saved", func() bool { return stored.last() == "early\n" })
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	b.open()
	b.r.Stop(x, task.StopDrain, task.Hour)
	if e := b.exit(x); stored.last() != "late\n" || e.Outcome.End != task.EndDrained {
		t.Errorf("saved %q; the task: %+v", stored.last(), e.Outcome)
	}
}

func TestOnlyAWholeStateIsSavedAfterAStop(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	const saves = `trap "echo late > state; exit 0" TERM; `
	for name, c := range map[string]struct {
		script string
		period task.Millis
		want   string
	}{
		"the handler saves":        {saves + idle, task.Hour, "late\n"},
		"without the key":          {saves + idle, 0, ""},
		"the state is open":        {`exec 3> state; echo half >&3; ` + idle, task.Hour, ""},
		"a program needs SIGKILL":  {`trap '' TERM; tail -f /dev/null & ` + saves + idle, task.Hour, ""},
		"the handler's pipe broke": {`sh -c '` + saves + idle + `' | cat`, task.Hour, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, stored := newSavingRunner(t)
			x := b.start(savedEvery(c.period, c.script), far())
			b.awaitReady(x)
			b.r.Stop(x, task.StopDrain, task.Hour)
			e := b.exit(x)
			if stored.last() != c.want || e.Outcome.End != task.EndDrained {
				t.Errorf("saved %q; the task: %+v", stored.last(), e.Outcome)
			}
		})
	}
}

func TestCheckpointEveryHasNoText(t *testing.T) {
	t.Parallel()
	b, _ := newSavingRunner(t)
	a := b.assignment()
	a.Checkpoint = &task.Checkpoint{Seq: 1}
	spec := saving(t, `test ! -e "$LANJOBS_CHECKPOINT"; task save ""; task save 7`, nil, []string{"state"})
	spec.Stages[0].CheckpointEvery = task.Hour
	x := b.startAs(a, spec, far())
	b.exit(x)
	if said := b.log(x, "stderr"); len(b.backend.saved()) != 1 || !strings.Contains(said, "checkpoint_every") {
		t.Errorf("saved %+v, and said %q", b.backend.saved(), said)
	}
}

func TestHoldEndsWithItsNodeButNotWithAYield(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	p, b := newPlace(t), newTestRunner(t)
	x := b.start(p.spec(scattered), far())
	pids := p.wait("pids")
	b.r.mu.Lock()
	held := &guardedTask{runner: b.r, attempt: b.r.attempts[x]}
	b.r.mu.Unlock()
	b.until("the task is held", func() bool { return held.Hold() != nil })
	b.freeze(x, pids)
	if held.Look() != nil {
		t.Error("a task that yields could be saved")
	}
	b.r.Thaw(x)
	if held.Look() == nil || states(pids) != "TTT" {
		t.Errorf("after the end of a yield, the held processes are %s", states(pids))
	}
	held.Hold()
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	b.open()
	b.r.mu.Lock()
	held.runner, held.attempt = b.r, b.r.attempts[x]
	b.r.mu.Unlock()
	if held.Release() {
		t.Error("the hold has outlived its node")
	}
	b.until("all processes run", func() bool { return !strings.ContainsAny(states(pids), "T-") })
}

func TestFileThatCannotBeSavedIsNamed(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b, _ := newSavingRunner(t)
	b.start(savedEvery(task.Second, `mkdir state; ln -s "$PWD" state/far; `+idle), far())
	b.until("the job warns", func() bool {
		b.backend.mu.Lock()
		defer b.backend.mu.Unlock()
		return slices.ContainsFunc(b.backend.obstacles, func(o task.Obstacle) bool { return strings.Contains(o.Detail, "state/far") })
	})
}
