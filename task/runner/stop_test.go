//go:build unix

package runner

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/systemtest/tier"
)

// family is a script that starts three children: a plain one, one that ignores SIGTERM, and one in a new session. All of them keep
// appending to $OUT/ticks.
const family = `
tick() { while :; do echo "$1" >> "$OUT/ticks"; sleep 0.02 || :; done; }
tick plain &
(trap '' TERM; tick deaf) &
export OUT
` + setsid + `sh -c 'while :; do echo session >> "$OUT/ticks"; sleep 0.02 || :; done' &
`

func withOut(b *testRunner, text string) (*task.Spec, string) {
	b.tb.Helper()
	out := filepath.Join(b.cfg.Dir, "out"+itoa(int(b.fences)))
	if err := os.Mkdir(out, 0o755); err != nil {
		b.tb.Fatal(err)
	}
	spec := script(text)
	spec.Stages[0].Env = []task.KV{{Name: "OUT", Value: out}}
	return spec, out
}

func content(path string) string {
	b, _ := os.ReadFile(path)
	return string(b)
}

// silent checks that no process writes to a file during a short wait.
func silent(tb testing.TB, path string) {
	tb.Helper()
	before := content(path)
	time.Sleep(80 * time.Millisecond)
	if after := content(path); after != before {
		tb.Errorf("still ticking after the end: %q", strings.TrimPrefix(after, before))
	}
}

func TestTimeoutKillsTheWholeTree(t *testing.T) {
	tier.Slow(t)
	needSetsid(t)
	t.Parallel()
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		for name, main := range map[string]string{
			"shell dies of SIGTERM": `echo shell >> "$OUT/ticks"; wait`,
			"shell ignores SIGTERM": `trap 'cat "$LANJOBS_STOP"' TERM; echo shell >> "$OUT/ticks"; while :; do wait || :; done`,
		} {
			spec, out := withOut(b, family+main)
			x := b.start(spec, far())
			for _, who := range []string{"plain", "deaf", "session", "shell"} {
				b.until(who+" ticks", func() bool { return strings.Contains(content(out+"/ticks"), who) })
			}
			b.r.Stop(x, task.StopTimeout, 5000)
			if e := b.exit(x); e.Outcome.End != task.EndTimeout {
				t.Errorf("%s: %+v", name, e.Outcome)
			}
			b.nothingLeft(x)
			silent(t, out+"/ticks")
			if strings.Contains(name, "ignores") && b.log(x, "stdout") != "timeout\n" {
				t.Errorf("%s: handler saw %q", name, b.log(x, ""))
			}
		}
	})
}

// An attempt ends when its main process does, even if child processes remain.
func TestAttemptEndsWithItsMainProcess(t *testing.T) {
	tier.Medium(t)
	needSetsid(t)
	t.Parallel()
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		for _, c := range []struct {
			text string
			code int
		}{
			{`sleep 300 & echo done; exit 0`, 0},
			{`sleep 300 & echo done; exit 3`, 3},
			{`(while :; do echo child; sleep 0.05; done) & echo done; exit 0`, task.DataError},
			{setsid + `sleep 300 & echo done; exit 0`, 0},
			{`(trap '' TERM HUP; sleep 300) & echo done`, 0},
		} {
			spec := script(c.text)
			x, e := b.run(spec) // this times out if the attempt waits for the sleeping children
			if e.Outcome.End != task.EndExited || e.Outcome.ExitCode != c.code || !strings.Contains(b.log(x, "stdout"), "done\n") {
				t.Errorf("%s: %+v, log %q", c.text, e.Outcome, b.log(x, ""))
			}
			b.nothingLeft(x)
		}
	})
}

func TestStopReasons(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	for _, c := range []struct {
		reason task.StopReason
		grace  task.Millis
		code   int
		end    task.End
		said   string
	}{
		{task.StopCancel, 60_000, 0, task.EndCancelled, "cancel\n"},
		{task.StopTimeout, 60_000, 0, task.EndTimeout, "timeout\n"},
		{task.StopStalled, 60_000, 0, task.EndStalled, "stalled\n"},
		{task.StopLeaseLost, 60_000, 0, task.EndExited, "lease_lost\n"},
		{task.StopDrain, 60_000, 0, task.EndExited, "drain\n"},
		{task.StopDrain, 60_000, task.TempFail, task.EndDrained, "drain\n"},
		{task.StopShutdown, 60_000, 0, task.EndExited, "shutdown\n"},
		{task.StopShutdown, 60_000, 1, task.EndShutdown, "shutdown\n"},
		{task.StopFenced, 0, 0, task.EndLeaseLost, ""},
	} {
		spec, out := withOut(b, fmt.Sprintf(`trap 'cat "$LANJOBS_STOP"; echo done=yes >> "$LANJOBS_OUTPUT"; exit %d' TERM; echo > "$OUT/ready"; while :; do sleep 0.01 || :; done`, c.code))
		spec.Stages[0].OnStop = task.OnStopTrust
		x := b.start(spec, far())
		b.until("ready", func() bool { return content(out+"/ready") != "" })
		b.r.Stop(x, c.reason, c.grace)
		b.r.Stop(x, task.StopDrain, 120_000) // a second stop with a longer grace period changes nothing
		e := b.exit(x)
		if e.Outcome.End != c.end || e.Outcome.ExitCode != c.code || b.log(x, "stdout") != c.said {
			t.Errorf("%s: %+v, said %q", c.reason, e.Outcome, b.log(x, ""))
		}
		if done := c.end == task.EndExited; done != (len(e.Outputs) == 1) {
			t.Errorf("%s, exit %d: outputs %v", c.reason, c.code, e.Outputs)
		}
		if (e.Outcome.Signal == 9) != (c.grace == 0) {
			t.Errorf("%s: signal %d", c.reason, e.Outcome.Signal)
		}
		b.nothingLeft(x)
	}
}

func TestShorterGraceCounts(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	spec, out := withOut(b, `trap '' TERM; echo > "$OUT/ready"; while :; do sleep 0.01 || :; done`)
	x := b.start(spec, far())
	b.until("ready", func() bool { return content(out+"/ready") != "" })
	b.r.Stop(x, task.StopDrain, 60_000)
	b.r.Stop(x, task.StopCancel, 50)
	if e := b.exit(x); e.Outcome.End != task.EndDrained || e.Outcome.Signal != 9 {
		t.Errorf("%+v", e.Outcome)
	}
}

func TestStopBeforeItStarts(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	b.run(command("true"))
	x := b.start(script(`echo never > "$LANJOBS_DIR/../never"; sleep 60`), far())
	b.r.Stop(x, task.StopCancel, 0)
	if e := b.exit(x); e.Outcome.End != task.EndCancelled {
		t.Errorf("%+v", e.Outcome)
	}
	b.nothingLeft(x)
	past := deadlinesIn(-time.Second, -time.Millisecond)
	x = b.start(script(`echo ran`), past)
	if e := b.exit(x); e.Outcome.End != task.EndLeaseLost {
		t.Errorf("lapsed before its start: %+v", e.Outcome)
	}
	if _, err := (&output.Folder{Dir: files.LogDir(b.cfg.Dir)}).Read(output.Query{Execution: x}); err == nil {
		t.Error("it ran")
	}
}

// A task gets SIGTERM at Deadlines.Term and SIGKILL at Deadlines.Kill. A lease renewal postpones both.
func TestDeadlines(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := newTestRunner(t)
	b.run(command("true"))
	spec, out := withOut(b, `trap 'lanjobs now > "$OUT/term"; cat "$LANJOBS_STOP"' TERM; `+self(t)+` stamp "$OUT/stamps" & while :; do wait || :; done`)
	d := deadlinesIn(5*time.Second, 5500*time.Millisecond)
	x := b.start(spec, d)
	b.until("stamps", func() bool { return content(out+"/stamps") != "" })
	after := func(by time.Duration) task.Deadlines { // 3 s between SIGTERM and SIGKILL let the trap run on a busy machine
		return task.Deadlines{Term: d.Kill.Add(by), Kill: d.Kill.Add(by + 3*time.Second), End: d.Kill.Add(by + 5*time.Second)}
	}
	later := after(500 * time.Millisecond)
	b.r.Extend(x, later)
	b.r.Extend(x, after(-2*time.Second)) // a late renewal must not make the deadlines earlier
	e := b.exit(x)
	if e.Outcome.End != task.EndLeaseLost || e.Outcome.Signal != 9 || b.log(x, "stdout") != "lease_lost\n" {
		t.Errorf("%+v %q", e.Outcome, b.log(x, ""))
	}
	if at := stampsIn(t, out+"/term")[0]; at < later.Term.Add(-20*time.Millisecond) {
		t.Errorf("SIGTERM %s before its time", later.Term.Sub(at))
	}
	stamps := stampsIn(t, out+"/stamps")
	if last := stamps[len(stamps)-1]; last < later.Term {
		t.Errorf("killed %s before SIGTERM was due", later.Term.Sub(last))
	}
	soonDead(t, stamps, later.Kill)
}

func TestConcurrentAttemptsEndExactlyOnce(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := newTestRunner(t)
	var xs []task.ExecutionID
	for i := range 200 {
		xs = append(xs, b.start(script(fmt.Sprintf(`echo %d; [ %d -lt 190 ]`, i, i)), far()))
	}
	for i, x := range xs {
		e := b.exit(x)
		if got := b.log(x, ""); got != itoa(i)+"\n" {
			t.Errorf("%d: log %q", i, got)
		}
		if failed := e.Outcome.ExitCode != 0; failed != (i >= 190) || failed && e.Outcome.Tail != itoa(i)+"\n" {
			t.Errorf("%d: %+v", i, e.Outcome)
		}
		b.r.Forget(x)
	}
	if err := b.r.Start(&task.Assignment{Job: "j000001", Fence: 5}, script("true"), far()); err != nil {
		t.Fatal(err)
	}
	if err := b.r.Start(&task.Assignment{Job: "j000001", Fence: 5}, script("true"), far()); err == nil {
		t.Error("one execution was started twice")
	}
}

// When the guard process gets SIGTERM, as at a system shutdown, it stops each task with the grace period of its job.
func TestSIGTERMToTheGuardStopsAllTasks(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	spec, out := withOut(b, `trap 'cat "$LANJOBS_STOP"; exit 5' TERM; echo > "$OUT/ready"; while :; do sleep 0.01 || :; done`)
	x := b.start(spec, far())
	b.until("ready", func() bool { return content(out+"/ready") != "" })
	for _, pid := range guardPids(b.cfg.Dir) {
		if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
	}
	if e := b.exit(x); e.Outcome.End != task.EndShutdown || b.log(x, "stdout") != "shutdown\n" {
		t.Errorf("%+v %q", e.Outcome, b.log(x, ""))
	}
	b.until("the agent knows", func() bool { b.r.mu.Lock(); defer b.r.mu.Unlock(); return len(b.r.links) == 0 })
	if _, e := b.run(script("true")); e.Outcome.End != task.EndExited {
		t.Errorf("after it: %+v", e.Outcome)
	}
}
