//go:build unix

package runner

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// setupRunner counts how often setup scripts begin. Each adds a line to $RUNS, and can wait for the file $GO.
type setupRunner struct {
	*testRunner
	dir string
}

func newSetupRunner(t *testing.T, change ...func(*Config)) setupRunner {
	b := setupRunner{newTestRunner(t, change...), systemtest.SocketDir(t)}
	if err := os.Chmod(b.dir, 0o777); err != nil {
		t.Fatal(err)
	}
	return b
}

const waitForGo = `until [ -e "$GO" ]; do sleep 0.02; done`

func (b setupRunner) job(setup, run string, change ...func(*task.StageSpec)) *task.Spec {
	return job(func(s *task.StageSpec) {
		s.Setup, s.Run = `(umask 0; echo >> "$RUNS")`+"\n"+setup, run
		s.Env = []task.KV{{Name: "RUNS", Value: b.dir + "/runs"}, {Name: "GO", Value: b.dir + "/go"}}
		for _, f := range change {
			f(s)
		}
	})
}

func (b setupRunner) runs() int {
	data, _ := os.ReadFile(b.dir + "/runs")
	return len(data)
}

func (b setupRunner) awaitRuns(n int) {
	b.tb.Helper()
	b.until("the setup has begun", func() bool { return b.runs() == n })
}

func (b setupRunner) goOn() {
	if err := os.WriteFile(b.dir+"/go", nil, 0o644); err != nil {
		b.tb.Fatal(err)
	}
}

// prints runs a job that must succeed, and returns its standard output.
func (b setupRunner) prints(spec *task.Spec) string {
	b.tb.Helper()
	return b.printed(b.start(spec, far()))
}

func (b setupRunner) printed(x task.ExecutionID) string {
	b.tb.Helper()
	if o := b.exit(x).Outcome; o.End != task.EndExited || o.ExitCode != 0 {
		b.tb.Fatalf("%+v", o)
	}
	return b.log(x, "stdout")
}

const installTool = `mkdir "$LANJOBS_SETUP_DIR/bin"; printf '#!/bin/sh\necho tool\n' > "$LANJOBS_SETUP_DIR/bin/tool"; chmod +x "$LANJOBS_SETUP_DIR/bin/tool"`

func TestSetupRunsOnceForAttemptsThatStartTogether(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newSetupRunner(t)
	spec := b.job("echo installing; "+waitForGo+"; "+installTool, "", func(s *task.StageSpec) { s.Command = []string{"tool"} })
	var xs []task.ExecutionID
	for shard := range 4 {
		a := b.assignment()
		a.Shard, a.Item, a.Job = shard, itoa(shard), task.JobID("j"+itoa(shard%2))
		xs = append(xs, b.startAs(a, spec, far()))
	}
	b.until("the leader hears what the setup does", func() bool {
		b.backend.mu.Lock()
		defer b.backend.mu.Unlock()
		return slices.Contains(b.backend.progress, task.SettingUp+"nas: installing")
	})
	b.goOn()
	logs := ""
	for _, x := range xs {
		if got := b.printed(x); got != "tool\n" {
			t.Errorf("standard output: %q", got)
		}
		logs += b.log(x, "stderr")
		b.r.Forget(x)
	}
	b.close()
	b.open()
	if b.prints(spec) != "tool\n" || b.runs() != 1 || strings.Count(logs, "installing") != 1 {
		t.Errorf("%d runs; standard error: %s", b.runs(), logs)
	}
}

func TestSetupFolderDependsOnWhatTheScriptGets(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newSetupRunner(t, func(c *Config) {
		c.Carrier = &carrier{fetch: func(_ context.Context, w *workspace.Workspace) error {
			for _, f := range w.Only {
				return os.WriteFile(filepath.Join(w.Dir, f.Name), []byte(f.Sum), 0o644)
			}
			return nil
		}}
	})
	envFile := b.file("vars", "")
	spec := func(change func(*task.StageSpec)) *task.Spec {
		return b.job(`cat needs > "$LANJOBS_SETUP_DIR/made"; echo "${A-}${LANJOBS_SHARD-}" >> "$LANJOBS_SETUP_DIR/made"`, `cat "$LANJOBS_SETUP_DIR/made"`, func(s *task.StageSpec) {
			s.Files, s.EnvFiles = []task.File{{Name: "needs", Data: []byte("a")}}, []string{envFile}
			s.Env = append(s.Env, task.KV{Name: "OUT", Value: "${LANJOBS_EXECUTION_ID}"})
			change(s)
		})
	}
	for _, c := range []struct {
		what   string
		change func(*task.StageSpec)
		runs   int
		made   string
	}{
		{"nothing yet", func(*task.StageSpec) {}, 1, "a\n"},
		{"the command", func(s *task.StageSpec) { s.Run += " # again" }, 0, "a\n"},
		{"the date of a file", func(s *task.StageSpec) { s.Files[0].Modified = 1e18 }, 0, "a\n"},
		{"the script", func(s *task.StageSpec) { s.Setup += " # again" }, 1, "a\n"},
		{"a file", func(s *task.StageSpec) { s.Files[0].Data = []byte("b") }, 1, "b\n"},
		{"a large file", func(s *task.StageSpec) { s.Files[0] = task.File{Name: "needs", Size: 1, Sum: "c"} }, 1, "c\n"},
		{"that file again", func(s *task.StageSpec) { s.Files[0] = task.File{Name: "needs", Size: 1, Sum: "d"} }, 1, "d\n"},
		{"a file outside setup_files", func(s *task.StageSpec) {
			s.SetupFiles, s.Files = []string{"needs"}, append(s.Files, task.File{Name: "other", Data: []byte("x")})
		}, 0, "a\n"},
		{"a file in setup_files", func(s *task.StageSpec) { s.SetupFiles, s.Files[0].Data = []string{"needs"}, []byte("e") }, 1, "e\n"},
		{"a variable", func(s *task.StageSpec) { s.Env = append(s.Env, task.KV{Name: "A", Value: "1"}) }, 1, "a1\n"},
		{"an env file", func(*task.StageSpec) { b.file("vars", "A=2") }, 1, "a2\n"},
	} {
		before := b.runs()
		if got := b.prints(spec(c.change)); got != c.made || b.runs()-before != c.runs {
			t.Errorf("after a change of %s: %d runs, which made %q", c.what, b.runs()-before, got)
		}
	}
}

// lanjobs does not know what the script reads in a workdir, so the next job must not get a folder that may be outdated.
func TestSetupInAWorkdirRunsOnceForEachJob(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newSetupRunner(t)
	spec := b.job(`pwd > "$LANJOBS_SETUP_DIR/where"`, `cat "$LANJOBS_SETUP_DIR/where"`, func(s *task.StageSpec) { s.Workdir = b.dir })
	for _, id := range []task.JobID{"j1", "j1", "j2"} {
		a := b.assignment()
		a.Job = id
		if got := b.printed(b.startAs(a, spec, far())); got != b.dir+"\n" {
			t.Errorf("it ran in %s", got)
		}
	}
	if b.runs() != 2 {
		t.Errorf("%d runs", b.runs())
	}
	spec.Stages[0].SetupFiles = []string{}
	for _, id := range []task.JobID{"j3", "j4"} {
		a := b.assignment()
		a.Job = id
		b.printed(b.startAs(a, spec, far()))
	}
	if b.runs() != 3 {
		t.Errorf("%d runs, although setup_files says what the script reads", b.runs())
	}
}

func TestTaskMayUsePlacesThatSetupMakes(t *testing.T) {
	t.Parallel()
	b := newSetupRunner(t)
	got := b.prints(b.job(`cd "$LANJOBS_SETUP_DIR"; mkdir src; touch src/main.c; echo A=1 > env`, "ls; echo $A", func(s *task.StageSpec) {
		s.Workdir, s.EnvFiles = "${LANJOBS_SETUP_DIR}/src", []string{"${LANJOBS_SETUP_DIR}/env"}
	}))
	if got != "main.c\n1\n" {
		t.Error(got)
	}
}

func TestFailedSetupEndsTheAttemptsThatWereGrantedBefore(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newSetupRunner(t)
	spec := b.job(`touch "$LANJOBS_SETUP_DIR/$$"; echo no network; [ -e "$GO" ] || exit 75`, `ls "$LANJOBS_SETUP_DIR" | grep -c .`)
	for i := range 3 {
		x, e := b.run(spec)
		if o := e.Outcome; o.End != task.EndSetupFailed || o.Message != "exit 75" || o.Tail != "no network\n" || b.runs() != 1 {
			t.Fatalf("%d runs: %+v", b.runs(), o)
		}
		if i == 0 && (b.log(x, "stdout") != "" || !strings.Contains(b.log(x, "stderr"), "no network")) {
			t.Errorf("log: %q", b.log(x, ""))
		}
	}
	b.goOn()
	later := b.assignment()
	later.Granted = time.Hour.Milliseconds()
	if got := b.printed(b.startAs(later, spec, far())); got != "1\n" {
		t.Errorf("files in the folder after a second run: %s", got)
	}
}

func TestMachineThatLacksAProgramRunsNoSetup(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newSetupRunner(t)
	_, e := b.run(b.job("true", "true", func(s *task.StageSpec) { s.Programs = []string{"no-such-program"} }))
	if e.Outcome.End != task.EndUnmet || b.runs() != 0 {
		t.Errorf("%d runs: %+v", b.runs(), e.Outcome)
	}
}

func TestInterruptedSetupIsMadeAnew(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		interrupt func(setupRunner, task.ExecutionID)
		want      task.End
	}{
		"cancel":     {func(b setupRunner, x task.ExecutionID) { b.r.Stop(x, task.StopCancel, task.Hour) }, task.EndCancelled},
		"drain":      {func(b setupRunner, x task.ExecutionID) { b.r.Stop(x, task.StopDrain, task.Hour) }, task.EndDrained},
		"lease ends": {func(b setupRunner, x task.ExecutionID) { b.r.Shorten(x, deadlinesIn(0, time.Hour)) }, task.EndLeaseLost},
		"guard dies": {func(b setupRunner, _ task.ExecutionID) { b.r.guards.kill(guardPids(b.cfg.Dir)[0]) }, task.EndGuardDied},
		"node restarts": {func(b setupRunner, _ task.ExecutionID) {
			_ = b.r.Close()
			if b.open(); len(b.r.Held()) > 0 {
				b.tb.Errorf("the worker is told of %+v", b.r.Held())
			}
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newSetupRunner(t)
			spec := b.job("", `ls "$LANJOBS_SETUP_DIR" | grep -c .`, func(s *task.StageSpec) {
				s.Setup = `trap "exit 0" TERM; touch "$LANJOBS_SETUP_DIR/$$"; ` + s.Setup + waitForGo
			})
			first := b.start(spec, far())
			b.awaitRuns(1)
			c.interrupt(b, first)
			second := b.start(spec, far())
			b.awaitRuns(2)
			b.nothingLeft(setupRunOf(first))
			if c.want != "" && b.exit(first).Outcome.End != c.want {
				t.Errorf("%+v", b.exit(first).Outcome)
			}
			b.goOn()
			if got := b.printed(second); got != "1\n" {
				t.Errorf("files in the folder: %s", got)
			}
		})
	}
}

func TestWaitingAttemptIsStoppedAloneAndRenewalsReachTheSetup(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newSetupRunner(t)
	spec := b.job(waitForGo, "echo ran")
	first := b.start(spec, far())
	b.awaitRuns(1)
	waiting := b.start(spec, far())
	b.r.Stop(waiting, task.StopCancel, task.Hour)
	if o := b.exit(waiting).Outcome; o.End != task.EndCancelled {
		t.Errorf("%+v", o)
	}
	renewed := deadlinesIn(2*time.Hour, 2*time.Hour)
	b.r.Extend(first, renewed)
	if len(b.r.setups.find(func(a *attempt) bool { return a.record.SetupRun && a.deadlines == renewed })) != 1 {
		t.Error("the setup would be killed at the end of the first lease")
	}
	b.goOn()
	if b.printed(first) != "ran\n" || b.runs() != 1 {
		t.Errorf("%d runs", b.runs())
	}
}

func TestSetupDoesNotUseUpTheTimeout(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newSetupRunner(t)
	_, e := b.run(b.job("sleep 0.3; echo finished", "sleep 60", func(s *task.StageSpec) { s.Timeout, s.StallTimeout = 50, 100 }))
	if o := e.Outcome; o.End != task.EndTimeout && o.End != task.EndStalled || !strings.Contains(o.Tail, "finished") {
		t.Errorf("%+v", o)
	}
}

// sh remembers where it has found python3 before the environment existed.
func TestSetupFindsThePythonThatItHasMade(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newSetupRunner(t)
	fake := "#!/bin/sh\necho system; " + strings.ReplaceAll(installTool, "bin/tool", "bin/python3")
	if err := os.WriteFile(b.dir+"/python3", []byte(fake), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, first := range []string{"", "#!/bin/sh\n"} {
		x := b.start(b.job("", "python3", func(s *task.StageSpec) {
			s.Setup = first + `python3 -m venv "$LANJOBS_SETUP_DIR" && python3 -m pip install x`
			s.Env = []task.KV{{Name: "PATH", Value: b.dir + ":${PATH}"}}
		}), far())
		if b.printed(x) != "tool\n" || !strings.Contains(b.log(x, "stderr"), "system\ntool\n") {
			t.Errorf("%q", b.log(x, ""))
		}
	}
}

func TestEachUserHasASetupFolderOfTheirOwn(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	asRoot(t)
	b := newSetupRunner(t, func(c *Config) { c.RunAs, c.AllowUsers = "nobody", []string{"daemon"} })
	const setup = `id -un > "$LANJOBS_SETUP_DIR/maker"; touch beside-the-files; chmod 500 "$LANJOBS_SETUP_DIR"`
	dir := strings.TrimSpace(b.prints(b.job(setup, `echo "$LANJOBS_SETUP_DIR"`)))
	top := filepath.Dir(dir)
	got := b.prints(b.job(setup, `cat "$LANJOBS_SETUP_DIR/maker"; ls `+dir+` || echo closed; touch `+top+`x.done || echo no marker`,
		func(s *task.StageSpec) { s.User = "daemon" }))
	if got != "daemon\nclosed\nno marker\n" {
		t.Error(got)
	}
	if err := os.Remove(top + ".done"); err != nil {
		t.Fatal(err)
	}
	if got := b.prints(b.job(setup, `cat "$LANJOBS_SETUP_DIR/maker"`)); got != "nobody\n" || b.runs() != 3 {
		t.Errorf("%d runs: %s", b.runs(), got)
	}
}

func TestSetupFolderOfARunningTaskStaysAfterARestart(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newSetupRunner(t)
	x := b.start(b.job(installTool, `echo >> "$RUNS"; `+waitForGo+"; tool"), far())
	b.awaitRuns(2)
	_ = b.r.Close()
	markers, _ := filepath.Glob(b.cfg.Dir + "/setup/*.done")
	if err := os.Chtimes(markers[0], time.Time{}, time.Now().AddDate(-1, 0, 0)); err != nil {
		t.Fatal(err)
	}
	b.open()
	b.r.setups.sweep()
	b.goOn()
	if got := b.printed(x); got != "tool\n" {
		t.Error(got)
	}
}

func TestSetupFollowsMissingWorkdir(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newSetupRunner(t)
	for missing, want := range map[task.MissingWorkdir]task.End{"": task.EndSetupFailed, task.WorkdirElsewhere: task.EndUnmet, task.WorkdirPrivate: task.EndExited} {
		a := b.assignment()
		a.Job = task.JobID("j" + missing)
		x := b.startAs(a, b.job("touch build.log", "true", func(s *task.StageSpec) { s.Workdir, s.MissingWorkdir = "/nowhere", missing }), far())
		if o := b.exit(x).Outcome; o.End != want {
			t.Errorf("%q: %+v", missing, o)
		}
	}
}
