//go:build unix

package runner

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/system/systemtest/tier"
)

// startTarget starts a task that prints its process id and hangs.
func (b *testRunner) startTarget(change func(*task.StageSpec)) (x task.ExecutionID, pid string) {
	b.tb.Helper()
	x = b.start(job(func(s *task.StageSpec) {
		s.Run = "echo hanging >solver.log; echo $$; exec sleep 600"
		change(s)
	}), far())
	b.until("the target runs", func() bool {
		b.r.mu.Lock()
		hasStarted := b.r.attempts[x].started
		b.r.mu.Unlock()
		return hasStarted && b.log(x, "stdout") != ""
	})
	return x, strings.TrimSpace(b.log(x, "stdout"))
}

func asItIs(*task.StageSpec) {}

func (b *testRunner) exec(target task.ExecutionID, words ...string) (string, task.Outcome) {
	b.tb.Helper()
	x, exit := b.run(task.NewExec(target.Fence(), words))
	return b.log(x, "stdout"), exit.Outcome
}

func TestAnExecGetsTheFolderAndPathOfItsTargetAndNothingElse(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	tools := filepath.Join(t.TempDir(), "${HOME}")
	if err := os.Mkdir(tools, 0o755); err != nil {
		t.Fatal(err)
	}
	look := "#!/bin/sh\nls -A; cat solver.log; echo \"<$SECRET> $LANJOBS_JOB_NAME\"; printf '[%s]' \"$@\"\n"
	if err := os.WriteFile(filepath.Join(tools, "look"), []byte(look), 0o755); err != nil {
		t.Fatal(err)
	}
	target, _ := b.startTarget(func(s *task.StageSpec) {
		s.Env = []task.KV{{Name: "SECRET", Value: "x"}, {Name: "PATH", Value: task.EscapeVars(tools) + ":${PATH}"}}
	})
	got, outcome := b.exec(target, "look", "{}", "${HOME}", "*", "~/x", "")
	if want := "solver.log\nhanging\n<> exec\n[{}][${HOME}][*][~/x][]"; got != want {
		t.Errorf("got %q, want %q; %+v", got, want, outcome)
	}
}

func TestAnExecNeverRunsInAnotherFolder(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	ended, _ := b.run(script("true"))
	workdir := t.TempDir()
	homeless, _ := b.startTarget(func(s *task.StageSpec) {
		s.Workdir = workdir
		s.MissingWorkdir = task.WorkdirPrivate
	})
	if err := os.RemoveAll(workdir); err != nil {
		t.Fatal(err)
	}
	for target, reason := range map[task.ExecutionID]string{ended: "no longer runs", task.Fence(999).Execution(): "no longer runs", homeless: "folder is gone"} {
		_, o := b.run(task.NewExec(target.Fence(), []string{"true"}))
		isRefusal := o.Outcome.End == task.EndStartFailed && o.Outcome.ExitCode == 0 && o.Outcome.Lacks == task.Need{}
		if !isRefusal || !strings.Contains(o.Outcome.Message, reason) {
			t.Errorf("%s: %+v", reason, o.Outcome)
		}
	}
}

func TestAnExecThatKillsItsTargetReturnsItsOwnCode(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	target, pid := b.startTarget(asItIs)
	_, o := b.exec(target, "sh", "-c", fmt.Sprintf("kill %s; while kill -0 %[1]s 2>/dev/null; do :; done", pid))
	if o.End != task.EndExited || o.ExitCode != 0 {
		t.Errorf("%+v", o)
	}
}

func TestAnExecIsStoppedAfterItsTarget(t *testing.T) {
	tier.Medium(t)
	for name, restarts := range map[string]bool{"plain": false, "after a restart of the node": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newTestRunner(t)
			target, _ := b.startTarget(asItIs)
			x := b.start(task.NewExec(target.Fence(), []string{"tail", "-f", "solver.log"}), far())
			b.until("the exec runs", func() bool { return b.log(x, "stdout") != "" })
			if restarts {
				if err := b.r.Close(); err != nil {
					t.Fatal(err)
				}
				b.open()
			}
			b.r.Stop(target, task.StopCancel, 0)
			b.exit(target)
			if o := b.exit(x).Outcome; o.End != task.EndCancelled || o.Message != "the task has ended" {
				t.Errorf("%+v", o)
			}
			b.nothingLeft(x)
		})
	}
}

// Windows cannot delete the working directory of a process.
func TestTheFolderOfATaskIsRemovedOnlyAfterItsExec(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	target, _ := b.startTarget(asItIs)
	x := b.start(task.NewExec(target.Fence(), []string{"sh", "-c", "echo began; while test -e solver.log; do sleep 0.05; done"}), far())
	b.untilPrinted(x)
	b.r.Stop(target, task.StopCancel, 0)
	b.exit(target)
	b.r.Forget(target)
	if o := b.exit(x).Outcome; o.End != task.EndCancelled {
		t.Errorf("got %+v, want the exec to see its folder until it is stopped", o)
	}
	b.until("the folder is removed", func() bool { return !exists(b.r.cfg.paths(target).Dir) })
}

func TestTheOutputOfAnExecIsNoSignOfLifeOfItsTarget(t *testing.T) {
	tier.Medium(t)
	b := newTestRunner(t)
	target, _ := b.startTarget(func(s *task.StageSpec) { s.StallTimeout = 2 * task.Second })
	b.start(task.NewExec(target.Fence(), []string{"sh", "-c", "while echo alive; do sleep 0.1; done"}), far())
	if o := b.exit(target).Outcome; o.End != task.EndStalled {
		t.Errorf("%+v", o)
	}
}

func TestAnExecRunsAsTheUserOfItsTarget(t *testing.T) {
	tier.Medium(t)
	_, other := asRoot(t)
	b := newTestRunner(t, func(c *Config) {
		c.RunAs = "nobody"
		c.AllowUsers = []string{other.Name}
	})
	for user, want := range map[string]string{"": "nobody", other.Name: other.Name} {
		target, _ := b.startTarget(func(s *task.StageSpec) { s.User = user })
		if got, o := b.exec(target, "id", "-un"); got != want+"\n" {
			t.Errorf("got %q, want %s; %+v", got, want, o)
		}
	}
}

func TestAnExecGetsNoUserThatAJobCannotGet(t *testing.T) {
	tier.Medium(t)
	_, withdrawn := asRoot(t)
	pr := &preparer{cfg: &Config{RunAs: "nobody"}}
	for name, owner := range map[string]files.Owner{"a permitted launcher": {}, "a user who is no longer allowed": withdrawn.Owner()} {
		if user, err := pr.userWith(owner); err == nil {
			t.Errorf("%s: it runs as %q", name, user)
		}
	}
}
