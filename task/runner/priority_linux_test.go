package runner

import (
	"os"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func needAutogroups(t *testing.T) {
	t.Helper()
	if _, err := os.Stat("/proc/self/autogroup"); err != nil {
		t.Skip("no autogroups here")
	}
}

// computeUntilLowered is a script that uses a CPU until its autogroup has the priority of tasks.
const computeUntilLowered = `until read -r _ _ nice < /proc/self/autogroup && [ "$nice" = 10 ]; do :; done`

func TestTaskThatComputesYieldsTheCPUUntilItIsStopped(t *testing.T) {
	tier.Medium(t)
	needAutogroups(t)
	needSetsid(t)
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		x := b.start(script(`
			trap 'until grep -q "nice 0" /proc/self/autogroup; do sleep 0.02; done; echo restored; exit' TERM
			(`+setsid+`sh -c '`+computeUntilLowered+`' &) | cat # an orphan in a session of its own
			`+computeUntilLowered+`
			echo guard $(cut -d ' ' -f 3 /proc/$PPID/autogroup)
			while :; do sleep 0.02; done`), far())
		b.until("both sessions are lowered", func() bool { return b.log(x, "stdout") != "" })
		b.r.Stop(x, task.StopDrain, task.MillisOf(untilBound/2))
		b.exit(x)
		if got := b.log(x, "stdout"); got != "guard 0\nrestored\n" {
			t.Errorf("the task prints %q", got)
		}
	})
}

func TestTaskRegainsItsShareAfterATenthOfItsTimeout(t *testing.T) {
	tier.Slow(t)
	needAutogroups(t)
	b := newTestRunner(t)
	spec := script(computeUntilLowered + `; until grep -q "nice 0" /proc/self/autogroup; do sleep 0.1; done; nice`)
	spec.Stages[0].Timeout = 100 * task.Second
	x, e := b.run(spec)
	if got := b.log(x, "stdout"); e.Outcome.End != task.EndExited || got == "0\n" {
		t.Errorf("%+v, at nice %s", e.Outcome, got)
	}
}

func TestWaitingTasksAndServicesKeepTheirAutogroup(t *testing.T) {
	tier.Slow(t)
	needAutogroups(t)
	t.Parallel()
	computes := `timeout 4 sh -c '` + computeUntilLowered + `' || :; cat /proc/self/autogroup`
	service := script(computes)
	service.Stages[0].LeaveRunning = true
	withDeadline := script(computes)
	withDeadline.Deadline = task.Hour
	slotless := script(computes)
	slotless.Stages[0].Resources.NoSlot = true
	low := newTestRunner(t)
	normal := newTestRunner(t, func(c *Config) { c.NormalPriority = true })
	tasks := map[string]struct {
		*testRunner
		x task.ExecutionID
	}{
		"waits":           {low, low.start(script("sleep 4; cat /proc/self/autogroup"), far())},
		"leave_running":   {low, low.start(service, far())},
		"deadline":        {low, low.start(withDeadline, far())},
		"no slot":         {low, low.start(slotless, far())},
		"normal priority": {normal, normal.start(script(computes), far())},
	}
	for name, run := range tasks {
		run.exit(run.x)
		if got := run.log(run.x, "stdout"); !strings.HasSuffix(got, " nice 0\n") {
			t.Errorf("%s: %q", name, got)
		}
	}
}
