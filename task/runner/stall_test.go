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
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/duration"
)

func stalling(text string, after time.Duration) *task.Spec {
	s := script(text)
	s.Stages[0].StallTimeout = task.MillisOf(after)
	return s
}

func TestSilentAttemptIsStopped(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	after := b.pace(time.Second)
	x, e := b.run(stalling(`trap 'cat "$LANJOBS_STOP"; exit 3' TERM; echo begun; sleep 600 & wait`, after))
	if o := e.Outcome; o.End != task.EndStalled || !strings.Contains(o.Message, "for "+duration.Format(task.MillisOf(after))) || !strings.Contains(o.Message, "stdbuf -oL") {
		t.Errorf("%+v", o)
	}
	if e.Outcome.RunMillis < task.MillisOf(after) {
		t.Errorf("stopped after %d ms, allowed are %s", e.Outcome.RunMillis, after)
	}
	if v := task.DefaultRetry().Judge(e.Outcome); v != task.VerdictRetry {
		t.Errorf("verdict %v: a stall counts as an attempt", v)
	}
	if got := b.log(x, "stdout"); got != "begun\nstalled\n" {
		t.Errorf("output %q", got)
	}
	b.nothingLeft(x)
	deaf := stalling(`trap '' TERM; while :; do sleep 600 & wait; done`, after)
	deaf.Stages[0].Lease.StopGrace = 100
	if _, e := b.run(deaf); e.Outcome.End != task.EndStalled || e.Outcome.Signal != 9 {
		t.Errorf("one that ignores SIGTERM: %+v", e.Outcome)
	}
}

// Each kind of activity alone keeps an attempt alive for much longer than stall_timeout.
func TestSignsOfLife(t *testing.T) {
	tier.Slow(t)
	needPrograms(t, "curl")
	t.Parallel()
	b := newTestRunner(t)
	after := 2 * b.pace(2*time.Second)
	api := `api() { p=$1; shift; curl -fsS -o /dev/null --unix-socket "$LANJOBS_SOCKET" "http://task/v1/$p" "$@"; }; `
	var started []task.ExecutionID
	for _, sign := range []string{"echo x", "echo x >&2", "api checkpoint -T - < /dev/null", "api progress -d 40%", "api outputs/n -X PUT -d 1", "api range -X PUT -d 5"} {
		spec := stalling(api+`for i in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16; do `+sign+`; sleep "$STEP"; done`, after)
		spec.Stages[0].Env = []task.KV{{Name: "STEP", Value: fmt.Sprintf("%.3f", after.Seconds()/8)}}
		a := b.assignment()
		a.Of, a.Range = 1, &task.ShardRange{End: 10}
		started = append(started, b.startAs(a, spec, far()))
	}
	for i, x := range started {
		if e := b.exit(x); e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
			t.Errorf("sign %d: %+v %q", i, e.Outcome, b.log(x, ""))
		}
	}
}

// The guard process enforces stall_timeout while the node is down, and the restarted node gets the result.
func TestStallTimeoutAppliesWhileTheNodeIsDown(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	p := newPlace(t)
	pace := newTestRunner(t).pace(300 * time.Millisecond)
	first := newAgent(t, p.dir)
	spec := p.spec("sleep 600")
	spec.Stages[0].StallTimeout = task.MillisOf(pace)
	x := first.start(&task.Assignment{Job: "j000001", Attempt: 1, Fence: 9}, spec, far())
	until(t, "the guard has the attempt", func() bool { // the task itself may be stopped before it can say so
		journals, _ := filepath.Glob(files.GuardDir(p.dir) + "/*.journal")
		return len(journals) == 1 && strings.Contains(content(journals[0]), "S "+string(x)+" ")
	})
	first.kill()
	second := newAgent(t, p.dir)
	if e := second.exit(x); e.Outcome.End != task.EndStalled || !strings.Contains(e.Outcome.Message, "no output") {
		t.Errorf("%+v", e.Outcome)
	}
}

// Time in which the guard was frozen too does not count as a stall.
func TestFrozenTimeIsNoStall(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPlace(t)
	pace := newTestRunner(t).pace(1250 * time.Millisecond)
	stall := pollGap + 4*pace
	a := newAgent(t, p.dir)
	spec := p.spec(`echo $$ > "$OUT/pid"; until [ -e "$OUT/gate" ]; do sleep 0.02; done`)
	spec.Stages[0].StallTimeout = task.MillisOf(stall)
	x := a.start(&task.Assignment{Job: "j000001", Attempt: 1, Fence: 9}, spec, far())
	p.wait("pid")
	pid := p.guard()
	p.signal(pid, syscall.SIGSTOP)
	time.Sleep(stall + pollGap) // stay frozen for longer than the stall timeout
	p.signal(pid, syscall.SIGCONT)
	time.Sleep(4 * pollInterval) // let the guard process check its deadlines again
	if err := os.WriteFile(filepath.Join(p.out, "gate"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if e := a.exit(x); e.Outcome.End != task.EndExited {
		t.Errorf("%+v", e.Outcome)
	}
}

// pollGap is the shortest freeze that the guard process detects.
const pollGap = time.Second
