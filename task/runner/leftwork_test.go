//go:build unix

package runner

import (
	"runtime"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// withGrace is withOut for a stage with a shell and a stop_grace.
func withGrace(b *testRunner, shell string, grace task.Millis, text string) (*task.Spec, string) {
	spec, out := withOut(b, text)
	stage := &spec.Stages[0]
	stage.Shell = shell
	stage.Lease.StopGrace = grace
	return spec, out
}

const (
	// testHelper runs until it is killed, and awaitHelper waits until it has started.
	testHelper  = `sh -c ': > "$OUT/up"; exec tail -f /dev/null'`
	awaitHelper = `; until [ -e "$OUT/up" ]; do sleep 0.01; done`
	// afterScript waits until the script's own process has ended.
	afterScript = `while kill -0 $$ 2>/dev/null; do sleep 0.01; done; `
)

func isPlainSuccess(o task.Outcome) bool {
	return o.End == task.EndExited && o.ExitCode == 0 && o.AfterStop == ""
}

func TestBackgroundWorkFinishes(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "bash")
	const work = `(` + afterScript + `sleep 0.1; echo whole > "$OUT/copy")`
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		for _, text := range []string{
			work + ` &`,
			`set -m; ` + work + ` &`,
			`sleep 600 & ` + work + ` &`,
			`(` + afterScript + `echo whole) | cat > "$OUT/copy" &`,
			`exec > >(cat > "$OUT/copy"); sleep 600 & echo whole`,
			`echo whole | tee >(sleep 0.2; cat > "$OUT/copy")`,
			`exec > >(cat > "$OUT/part"; exec <&-; sleep 0.2; mv "$OUT/part" "$OUT/copy"); sleep 600 & echo whole`,
			`exec > >(cat > "$OUT/copy"); sleep 600 & (` + afterScript + `sleep 0.2; kill -0 $! && echo whole) &`, // work may need a helper
		} {
			spec, out := withGrace(b, "bash", task.Hour, text) // a wait for sleep would outlast the test
			x, e := b.run(spec)
			if got := content(out + "/copy"); got != "whole\n" || !isPlainSuccess(e.Outcome) {
				t.Errorf("%s: the copy has %q, %+v", text, got, e.Outcome)
			}
			b.nothingLeft(x)
		}
	})
}

func TestKilledWorkFailsItsTask(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	for text, program := range map[string]string{
		testHelper + ` & :` + awaitHelper:                   "tail",
		testHelper + ` & :` + awaitHelper + `; exit 3`:      "tail",
		`sh -c 'sleep 600; echo upload' & sleep 600 & true`: "sh",
	} {
		spec, _ := withGrace(b, "sh", 0, text)
		spec.Stages[0].Retry.ExitCodes = task.ExitCodes{{From: 3, To: 3, Means: task.ExitOK}}
		x, e := b.run(spec)
		o := e.Outcome
		namesIt := strings.Contains(o.Message, "killed them: "+program+".") || runtime.GOOS == "darwin" // its sh has another name
		if o.End != task.EndExited || o.ExitCode != task.DataError || !namesIt || !strings.HasSuffix(o.Message, "leave_running: true") {
			t.Errorf("%s: %+v", text, o)
		}
		b.nothingLeft(x)
	}
}

func TestAServerDoesNotDelayAFailureOrAService(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	for name, c := range map[string]struct {
		end    string
		change func(*task.StageSpec)
		code   int
	}{
		"leave_running": {change: func(s *task.StageSpec) { s.LeaveRunning = true }},
		"a failure":     {end: "; exit 3", change: func(*task.StageSpec) {}, code: 3},
	} {
		spec, _ := withGrace(b, "sh", task.Hour, testHelper+` & :`+awaitHelper+c.end)
		c.change(&spec.Stages[0])
		x, e := b.run(spec)
		if o := e.Outcome; o.End != task.EndExited || o.ExitCode != c.code || o.Message != "" {
			t.Errorf("%s: %+v", name, o)
		}
		b.r.Forget(x)
		b.until("its programs have ended", func() bool { return !exists(b.r.cfg.paths(x).Dir) })
	}
}

func TestTheCauseOfAFailurePassesThroughAReader(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "bash")
	const late = `exec > >(` + afterScript + `sleep 0.2; tee "$OUT/log") 2>&1; `
	for name, text := range map[string]string{"alone": late, "beside sleep": late + `sleep 600 & `, "beside a server": late + testHelper + ` & `} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newTestRunner(t)
			spec, _ := withGrace(b, "bash", task.Hour, text+`echo cause >&2; exit 3`)
			x, e := b.run(spec)
			if o := e.Outcome; o.End != task.EndExited || o.ExitCode != 3 || o.Message != "" || o.Tail != "cause\n" {
				t.Errorf("got %+v, want exit code 3 with the cause", o)
			}
			b.nothingLeft(x)
		})
	}
}

func TestTheAdviceForAHelperGivesASuccess(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needPrograms(t, "bash")
	if runtime.GOOS != "darwin" {
		needSetsid(t)
	}
	const wrapper = `sh -c 'tail -f /dev/null & : > "$OUT/up"; wait'`
	b := newTestRunner(t)
	for _, shell := range []string{"sh", "bash"} {
		for _, text := range []string{
			testHelper + ` & pid=$!; trap 'kill $pid' EXIT` + awaitHelper,
			stopHelper(testHelper) + awaitHelper,
			stopHelper(`while :; do : > "$OUT/up"; sleep 600; done`) + awaitHelper,
			stopHelper("true") + "; wait",
			stopHelperTree(runtime.GOOS, wrapper) + awaitHelper,
			stopHelperTree(runtime.GOOS, "true") + "; wait",
		} {
			spec, _ := withGrace(b, shell, task.Hour, text)
			x, e := b.run(spec)
			if !isPlainSuccess(e.Outcome) {
				t.Errorf("%s: %s: %+v", shell, text, e.Outcome)
			}
			b.nothingLeft(x)
		}
	}
}

func TestDaemonsAndAgentsAreNoWork(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	needSetsid(t)
	needPrograms(t, "git")
	b := newTestRunner(t)
	for _, text := range []string{
		`setsid ` + testHelper + ` & :` + awaitHelper,
		`printf 'url=https://a.invalid\nusername=u\npassword=p\n' | git credential-cache --socket "$OUT/git/s" store`,
	} {
		spec, _ := withGrace(b, "sh", task.Hour, text)
		x, e := b.run(spec)
		if !isPlainSuccess(e.Outcome) {
			t.Errorf("%s: %+v", text, e.Outcome)
		}
		b.nothingLeft(x)
	}
}

// on_stop: trust speaks for the script. It must not turn background work that a stop has cut into a success.
func TestAStopThatCutsWorkInterruptsItsTask(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	const (
		ready   = `: > "$OUT/ready"; `
		catches = `trap 'exit 0' TERM; ` + ready + `while :; do sleep 0.01 || :; done`
	)
	b := newTestRunner(t)
	for name, c := range map[string]struct {
		text string
		want task.End
	}{
		"during the wait":           {`(` + afterScript + `sleep 0.5; ` + ready + `sleep 600; :) &`, task.EndDrained},
		"work ignores the signal":   {`(trap '' TERM; exec ` + testHelper + `) & :` + awaitHelper + `; ` + catches, task.EndDrained},
		"a helper obeys the signal": {testHelper + ` & :` + awaitHelper + `; ` + catches, task.EndExited},
	} {
		spec, out := withGrace(b, "sh", task.Hour, c.text)
		spec.Stages[0].OnStop = task.OnStopTrust
		x := b.start(spec, far())
		b.until("ready", func() bool { return exists(out + "/ready") })
		b.r.Stop(x, task.StopDrain, task.Hour)
		if o := b.exit(x).Outcome; o.End != c.want || o.ExitCode != 0 {
			t.Errorf("%s: %+v", name, o)
		}
		b.nothingLeft(x)
	}
}

func TestARestartedNodeKnowsOfKilledWork(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	spec, out := withGrace(b, "sh", 0, testHelper+` & until [ -e "$OUT/go" ]; do sleep 0.01; done`)
	x := b.start(spec, far())
	b.until("it runs", func() bool { return exists(out + "/up") })
	if err := b.r.Close(); err != nil {
		t.Fatal(err)
	}
	touch(t, out+"/go")
	b.open()
	if o := b.exit(x).Outcome; o.ExitCode != task.DataError {
		t.Errorf("%+v", o)
	}
}

func TestASetupThatLeavesWorkFails(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newSetupRunner(t)
	for script, want := range map[string]string{`(sleep 600; :) &`: "end the script with wait", `(sleep 600; :) & exit 3`: "exit 3"} {
		_, e := b.run(b.job(script, "true", func(s *task.StageSpec) { s.Lease.StopGrace = 0 }))
		if o := e.Outcome; o.End != task.EndSetupFailed || !strings.Contains(o.Message, want) {
			t.Errorf("%s: got %+v, want a failed setup with %q", script, o, want)
		}
	}
}
