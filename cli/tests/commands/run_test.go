package commands

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/system"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// TestRunEmbedded: without a node the job runs in this process, and its result is the exit code.
func TestRunEmbedded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.up = false
		b.write("job.yaml", helloFile)
		b.api.onSubmit = b.api.play(-1)
		b.expect(exit.Done, "run", "job.yaml")
		if b.out.String() != "first of 0\nlast of 0" || b.err.String() != "" {
			t.Errorf("stdout %q, stderr %q", b.out, b.err)
		}
		cfg := b.inside.cfg
		if !cfg.Embedded || cfg.DataDir != b.w.Host.Nodes.Config().DataDir+"-run" || cfg.Exe != b.w.Host.Exe || cfg.Version != "1.4.0" {
			t.Errorf("config %+v", cfg)
		}
		if !b.inside.stopped || len(b.launched) > 0 {
			t.Errorf("node stopped: %t, launched: %q", b.inside.stopped, b.launched)
		}
		b.write("score.yaml", scoreFile)
		b.api.onSubmit = b.api.play(3)
		b.expect(exit.Bad, "run", "score.yaml")
		lines := strings.Split(b.out.String(), "\n")
		slices.Sort(lines)
		if len(lines) != 9 || lines[1] != "main/0 | first of 0" {
			t.Errorf("output %q", lines)
		}
		b.wants("stderr", b.err.String(), "1 of 4 tasks failed")
		if strings.Contains(b.err.String(), "retry") {
			t.Errorf("names a command that nobody would answer: %s", b.err)
		}
	})
}

// TestRunEmbeddedWaits: the job is submitted only when the machine is ready. Before that, no machine could run it.
func TestRunEmbeddedWaits(t *testing.T) {
	tier.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.up = false
		b.write("job.yaml", helloFile)
		b.api.view.Nodes[0].State = "silent"
		time.AfterFunc(2*time.Second, func() { b.api.change(func() { b.api.view.Nodes[0].State = "ready" }) })
		start, submitted := time.Now(), time.Duration(0)
		b.api.onSubmit = func(j *fakeJob) {
			submitted = time.Since(start)
			b.api.play(-1)(j)
		}
		b.expect(exit.Done, "run", "job.yaml")
		if submitted < 2*time.Second {
			t.Errorf("submitted after %s", submitted)
		}
		b.api.view.Nodes[0].State = "silent"
		b.expect(exit.Unreachable, "run", "job.yaml")
	})
}

// TestConcurrentRunsUseSeparateFolders: two runs at the same time use two data folders.
func TestConcurrentRunsUseSeparateFolders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.up = false
		b.write("job.yaml", helloFile)
		dir := b.w.Host.Nodes.Config().DataDir + "-run"
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		unlock, free, err := system.LockFile(dir + "/run.lock")
		if err != nil || !free {
			t.Fatal(free, err)
		}
		b.api.onSubmit = b.api.play(-1)
		b.expect(exit.Done, "run", "job.yaml")
		if b.inside.cfg.DataDir != dir+"-2" {
			t.Errorf("in %s", b.inside.cfg.DataDir)
		}
		unlock()
		b.expect(exit.Done, "run", "job.yaml")
		if b.inside.cfg.DataDir != dir {
			t.Errorf("in %s", b.inside.cfg.DataDir)
		}
	})
}

// TestRunEmbeddedInterrupted: Ctrl-C cancels the job, waits for its tasks and stops the node.
func TestRunEmbeddedInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.up = false
		b.write("job.yaml", helloFile)
		ctx, cancel := context.WithCancelCause(t.Context())
		time.AfterFunc(3*time.Second, func() { cancel(exit.ErrInterrupted) })
		if code := b.runCtx(ctx, "run", "job.yaml"); code != exit.Interrupted {
			t.Errorf("exit %d: %s", code, b.err)
		}
		b.wants("stderr", b.err.String(), "lanjobs: hello was stopped.")
		if j := b.api.jobs[0]; j.view.State != task.JobCancelled || !b.inside.stopped || b.inside.atOnce {
			t.Errorf("job %s, node stopped %t", j.view.State, b.inside.stopped)
		}
	})
}

// A first Ctrl-C cancels a job of which only the cleanup is left, and says so. A closing terminal lets that cleanup run, however long it takes.
func TestRunEmbeddedKeepsOrNamesItsCleanup(t *testing.T) {
	for _, hungUp := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			b := newFakeMachine(t)
			b.up = false
			b.write("job.yaml", helloFile)
			b.w.Host.HungUp = func() bool { return hungUp }
			b.api.onSubmit = func(j *fakeJob) {
				b.api.change(func() {
					b.api.begin(j)
					j.view.Stages[0].Cleanup = true
				})
				time.Sleep(10 * time.Minute)
				b.api.change(func() { b.api.end(j, -1) })
			}
			ctx, cancel := context.WithCancelCause(t.Context())
			time.AfterFunc(3*time.Second, func() { cancel(exit.ErrInterrupted) })
			b.runCtx(ctx, "run", "job.yaml")
			state, warns := b.api.jobs[0].view.State, strings.Contains(b.err.String(), "the cleanup main of hello has not run")
			if (state == task.JobSucceeded) != hungUp || warns == hungUp {
				t.Errorf("hung up: %t; the job is %s: %s", hungUp, state, b.err)
			}
			time.Sleep(10 * time.Minute)
		})
	}
}

// TestRunEmbeddedKilled: the second Ctrl-C kills the tasks at once.
func TestRunEmbeddedKilled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.up = false
		b.write("job.yaml", helloFile)
		again, hurry := context.WithCancel(t.Context())
		b.w.Host.Abort = again
		ctx, cancel := context.WithCancelCause(t.Context())
		time.AfterFunc(3*time.Second, func() { b.api.change(func() { b.api.leader = false }); cancel(exit.ErrInterrupted) })
		time.AfterFunc(5*time.Second, func() { hurry() })
		start := time.Now()
		if code := b.runCtx(ctx, "run", "job.yaml"); code != exit.Interrupted {
			t.Errorf("exit %d: %s", code, b.err)
		}
		if took := time.Since(start); took > 6*time.Second || !b.inside.atOnce {
			t.Errorf("took %s, told to stop at once: %t", took, b.inside.atOnce)
		}
	})
}

// TestRunEmbeddedReportsNodeFailure: if the node in this process fails, the command ends with its error.
func TestRunEmbeddedReportsNodeFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.up = false
		b.write("job.yaml", helloFile)
		time.AfterFunc(3*time.Second, func() { b.breakDown() })
		b.expect(exit.Bad, "run", "job.yaml")
		b.says()
	})
}

// TestRunEmbeddedCancelsLeftoverJobs: jobs of a killed run are cancelled by the next one.
func TestRunEmbeddedCancelsLeftoverJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.up = false
		old := b.api.add(task.Spec{Name: "old"})
		b.write("job.yaml", helloFile)
		b.api.onSubmit = b.api.play(-1)
		b.expect(exit.Done, "run", "job.yaml")
		b.says()
		if old.view.State != task.JobCancelled {
			t.Errorf("old job is %s", old.view.State)
		}
	})
}

func TestRunOnTheLocalNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.write("score.yaml", scoreFile)
		b.api.onSubmit = b.api.play(-1)
		b.expect(exit.Done, "run", "score.yaml")
		if b.inside != nil || strings.Count(b.out.String(), "\n") != 8 {
			t.Errorf("inside: %v, output %q", b.inside, b.out)
		}
		b.wants("stderr", b.err.String(), "4/4 in 1s")
		ctx, cancel := context.WithCancelCause(t.Context())
		b.api.onSubmit = nil
		time.AfterFunc(3*time.Second, func() { cancel(exit.ErrInterrupted) })
		if code := b.runCtx(ctx, "run", "score.yaml"); code != exit.Interrupted || b.api.jobs[1].view.State.Final() {
			t.Errorf("exit %d, job %s", code, b.api.jobs[1].view.State)
		}
		b.wants("stderr", b.err.String(), "job j000002 keeps running")
		b.expect(exit.Done, "run", "--detach", "score.yaml")
		if b.out.String() != "j000003\n" {
			t.Errorf("output %q", b.out)
		}
	})
}

// quick returns the job that "run -- COMMAND" creates.
func quick(t *testing.T, b *fakeMachine, line ...string) *task.Spec {
	t.Helper()
	b.expect(exit.Done, append([]string{"run", "--detach"}, line...)...)
	submit := len(b.api.Requests) - 1
	for b.api.Requests[submit].Body == "" { // the command may then look whether the job waits
		submit--
	}
	var spec task.Spec
	if err := json.Unmarshal([]byte(b.api.Requests[submit].Body), &spec); err != nil {
		t.Fatal(err)
	}
	return &spec
}

func TestRunCommand(t *testing.T) {
	b := newFakeMachine(t)
	spec := quick(t, b, "--", "/usr/bin/Echo.sh", "hi", "--wait", "{}")
	if st := spec.Stages[0]; spec.Name != "echo" || st.Workdir != b.w.Input.Dir || st.Shards != 1 || !slices.Equal(st.Command, []string{"/usr/bin/Echo.sh", "hi", "--wait", "{}"}) {
		t.Errorf("%s %+v", spec.Name, st)
	}
	if r := spec.Stages[0].Retry; r.Attempts != 1 || r.LeaseLosses != task.DefaultRetry().LeaseLosses {
		t.Errorf("a typed command is tried once, but goes on elsewhere if its machine is lost: %+v", r)
	}
	spec = quick(t, b, "--shards", "5", "--require", "gpu=true,os in (linux,darwin)", "--on", "nas", "--workdir", "", "--", "x")
	if st := spec.Stages[0]; st.Shards != 5 || st.Workdir != "" || len(st.Require) != 3 || st.Require[1].String() != "os in (linux,darwin)" || st.Require[2].String() != "node=nas" {
		t.Errorf("%+v", st)
	}
	b.write("b.mov", "")
	b.write("a.mov", "")
	spec = quick(t, b, "--each", "*.mov", "--", "ffmpeg", "-i", "{}", "out/{/.}.mkv", "{//}:{/}:{#}", "{.}.x")
	want := []string{"ffmpeg", "-i", "${LANJOBS_ITEM}", "out/${LANJOBS_ITEM_STEM}.mkv", "${LANJOBS_ITEM_DIR}:${LANJOBS_ITEM_NAME}:${LANJOBS_SHARD}", "${LANJOBS_ITEM_DIR}/${LANJOBS_ITEM_STEM}.x"}
	if st := spec.Stages[0]; !slices.Equal(st.Items, []string{"a.mov", "b.mov"}) || !slices.Equal(st.Command, want) {
		t.Errorf("%q %q", st.Items, st.Command)
	}
	spec = quick(t, b, "--each", "*.mov", "--", "ls", "-l")
	if st := spec.Stages[0]; !slices.Equal(st.Command, []string{"ls", "-l", "${LANJOBS_ITEM}"}) {
		t.Errorf("%q", st.Command)
	}
}

func TestSetTakesAValueFromTheEnvironment(t *testing.T) {
	b := newFakeMachine(t)
	b.w.Machine.Getenv = func(name string) string { return map[string]string{"TOKEN": "a=b"}[name] }
	if env := quick(t, b, "--set", "env.TOKEN", "--", "x").Stages[0].Env; !slices.Equal(env, []task.KV{{Name: "TOKEN", Value: "a=b"}}) {
		t.Errorf("%+v", env)
	}
	b.expect(exit.BadUsage, "run", "--set", "env.NONE", "--", "x")
	b.wants("stderr", b.err.String(), "NONE is not set")
}

// TestRunSuggestsDashesForAProgram: a program in the place of a job file gives a hint about "run --".
func TestRunSuggestsDashesForAProgram(t *testing.T) {
	b := newFakeMachine(t)
	b.expect(exit.BadUsage, "run", "hostname")
	b.wants("stderr", b.err.String(), "lanjobs run -- hostname")
	b.expect(exit.BadUsage, "run", "echo", "hi")
	b.says()
	b.expect(exit.BadUsage, "run", "job.yaml")
	if strings.Contains(b.err.String(), "run --") {
		t.Errorf("a job file that is not there: %s", b.err)
	}
}
