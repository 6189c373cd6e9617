package runner

import (
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// These tests need the counters in /proc.

// burn computes in a child process until that has used 200 ms.
const burn = `sh -c 'until read -r s < /proc/$$/stat; set -- $s; [ $((${14} + ${15})) -ge 20 ]; do :; done'`

func TestUsageIsThatOfTheTaskAlone(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	bothWays(t, func(t *testing.T, change func(*Config)) {
		b := newTestRunner(t, change)
		_, e := b.run(script(burn + "; dd if=/dev/zero of=/dev/null bs=80M count=1"))
		if u := e.Usage; u.CPU < 200 || u.Run < 190 || u.PeakMB < 78 || u.PeakMB > 100 || u.Concurrency != 100 {
			t.Errorf("a large task: %+v", u)
		}
		_, e = b.run(command("true"))
		if u := e.Usage; u.CPU < 1 || u.CPU >= 200 || u.Run < 1 || u.PeakMB > 4 {
			t.Errorf("a small task after it: %+v", u)
		}
	})
}

func TestMovedTaskReportsTheUsageOfAllItsProcesses(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const hold = `hold() { dd if=/dev/zero bs=40M count=1 | { head -c1 >/dev/null; echo full > "$OUT/$1"; sleep 600; }; }; `
	bothWays(t, func(t *testing.T, change func(*Config)) {
		p, b := newPlace(t), newTestRunner(t, change)
		x := b.start(p.spec(hold+`trap 'cat "$LANJOBS_STOP" > "$OUT/why"; exit 1' TERM; hold a & (`+burn+`; hold b) & wait`), far())
		p.wait("a")
		p.wait("b")
		if _, e := b.run(command("true")); e.Usage.Concurrency != 200 {
			t.Errorf("beside another task: %+v", e.Usage)
		}
		b.until("the freeze is accepted", func() bool { return b.r.Freeze(x) })
		if _, e := b.run(command("true")); e.Usage.Concurrency != 100 {
			t.Errorf("beside a frozen task: %+v", e.Usage)
		}
		b.r.Stop(x, task.StopMove, task.Minute)
		e := b.exit(x)
		if e.Outcome.End != task.EndMoved || e.Outcome.Detail() != "" || p.wait("why") != "move" {
			t.Errorf("%+v", e.Outcome)
		}
		if e.Usage.CPU < 200 || e.Usage.PeakMB < 78 {
			t.Errorf("%+v", e.Usage)
		}
	})
}
