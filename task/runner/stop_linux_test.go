package runner

import (
	"os"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// These tests need /proc, and a guard that adopts orphans.

// A daemon is killed with its attempt even if it forks twice, starts a new session and clears its environment.
func TestHiddenDaemonDiesWithItsAttempt(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "setsid")
	t.Parallel()
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		for _, end := range []string{"exit 0", "sleep 60"} {
			spec, out := withOut(b, `
env -i OUT="$OUT" setsid sh -c '(while :; do echo hidden >> "$OUT/ticks"; sleep 0.02 || :; done) &'
until [ -s "$OUT/ticks" ]; do sleep 0.01; done
`+end)
			spec.Stages[0].Timeout = task.MillisOf(b.pace(500 * time.Millisecond))
			spec.Stages[0].Lease.StopGrace = 100
			if _, e := b.run(spec); end != "exit 0" && e.Outcome.End != task.EndTimeout {
				t.Errorf("%s: %+v", end, e.Outcome)
			}
			silent(t, out+"/ticks")
		}
	})
}

// Killing one attempt spares the processes of another, even if the guard has adopted orphans of both.
func TestDaemonOfAnotherAttemptSurvives(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "setsid")
	t.Parallel()
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		spec, out := withOut(b, `
setsid sh -c '(echo $$ > "$OUT/pid"; while :; do echo daemon >> "$OUT/ticks"; sleep 0.02 || :; done) &'
read x < "$OUT/gate"`)
		mkfifo(t, out+"/gate")
		x := b.start(spec, far())
		b.until("daemon ticks", func() bool { return content(out+"/ticks") != "" })
		for range 3 {
			b.run(script(`sleep 60 & setsid sleep 60 & exit 0`))
		}
		before := content(out + "/ticks")
		b.until("daemon lives", func() bool { return len(content(out+"/ticks")) > len(before) })
		if err := os.WriteFile(out+"/gate", []byte("\n"), 0); err != nil {
			t.Fatal(err)
		}
		if e := b.exit(x); e.Outcome.ExitCode != 0 {
			t.Errorf("%+v", e.Outcome)
		}
		b.nothingLeft(x)
		silent(t, out+"/ticks")
	})
}

// An unrelated process that holds a task's output pipe open delays the attempt's end only briefly. Earlier output is kept.
func TestUnrelatedProcessHoldsTheOutputPipe(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	spec, out := withOut(b, `echo $$ > "$OUT/pid"; read x < "$OUT/gate"; yes line | head -n 5000; exit 4`)
	mkfifo(t, out+"/gate")
	x := b.start(spec, far())
	b.until("pid", func() bool { return strings.HasSuffix(content(out+"/pid"), "\n") })
	pipe, err := os.OpenFile("/proc/"+strings.TrimSpace(content(out+"/pid"))+"/fd/1", os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()
	if err := os.WriteFile(out+"/gate", []byte("\n"), 0); err != nil {
		t.Fatal(err)
	}
	if e := b.exit(x); e.Outcome.ExitCode != 4 {
		t.Errorf("%+v", e.Outcome)
	}
	if got := b.log(x, "stdout"); got != strings.Repeat("line\n", 5000) {
		t.Errorf("%d bytes of output", len(got))
	}
}
