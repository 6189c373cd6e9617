//go:build unix

package runner

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
	"lanjobs/task/system/systemtest/tier"
)

func TestOutOfMemoryNamesTheLimit(t *testing.T) {
	o := outcomeOf(&guard.Exit{Signal: 9, OOM: true, MemoryMB: 4096})
	if o.End != task.EndOutOfMemory || o.Message != "out of memory: limit 4 GiB" || o.String() != "out of memory: limit 4 GiB" {
		t.Errorf("%+v %q", o, o.String())
	}
	if v := task.DefaultRetry().Judge(o); v != task.VerdictRetry {
		t.Errorf("verdict %v", v)
	}
	// A task that exits with 0 has failed if the kernel killed one of its processes.
	if o := outcomeOf(&guard.Exit{OOM: true, MemoryMB: 4096}); o.End != task.EndOutOfMemory || o.Lacks != (task.Need{}) {
		t.Errorf("%+v", o)
	}
	if o := outcomeOf(&guard.Exit{Code: 137, OOM: true, MemoryMB: 64}); o.End != task.EndOutOfMemory || o.ExitCode != 137 {
		t.Errorf("%+v", o)
	}
}

// limitedRunner has a runner on a machine that enforces limits.
func limitedRunner(t *testing.T) *testRunner {
	t.Helper()
	b := newTestRunner(t)
	if b.r.Limits() != "cgroup" {
		t.Skipf("limits cannot be tested on this machine (they need root and control groups of version 2 with their controllers): %s", b.r.Limits())
	}
	return b
}

func withResources(s *task.Spec, r task.Resources) *task.Spec {
	s.Stages[0].Resources = r
	return s
}

// ownGroup prints files of the control group that the script is in.
const ownGroup = `
mount=$(awk '$3 == "cgroup2" { print $2; exit }' /proc/mounts)
group=$mount$(sed -n 's/^0:://p' /proc/self/cgroup)
show() { for f; do cat "$group/$f" 2>/dev/null || echo none; done; }
`

// Only the limits that a job states are enforced.
func TestLimitsOfTheKernel(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := limitedRunner(t)
	x, e := b.run(withResources(script(ownGroup+"show memory.max cpu.max pids.max memory.oom.group"), task.Resources{MilliCPU: 500, MemoryMB: 64}))
	if got, want := b.log(x, ""), fmt.Sprintf("67108864\n50000 100000\n%d\n1\n", 16384); e.Outcome.ExitCode != 0 || got != want {
		t.Errorf("%+v: %q, want %q", e.Outcome, got, want)
	}
	x, _ = b.run(withResources(script(ownGroup+"show memory.max cpu.max pids.max"), task.Resources{DiskMB: 1}))
	if got := b.log(x, ""); got != "max\nnone\nnone\n" {
		t.Errorf("without limits: %q", got)
	}
	b.until("groups of ended attempts are gone", func() bool {
		left, _ := filepath.Glob(filepath.Join(b.r.guards.groups.Dir, "lanjobs-*-limited", "c*"))
		return !slices.ContainsFunc(left, func(dir string) bool { return content(filepath.Join(dir, "memory.max")) == "67108864\n" })
	})
}

// A grandchild that takes too much memory ends its attempt, says why, and harms nobody else.
func TestMemoryLimit(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := limitedRunner(t)
	spec, out := withOut(b, `read x < "$OUT/gate"; echo alive`)
	mkfifo(t, out+"/gate")
	neighbour := b.start(spec, far())
	greedy := withResources(script(`(head -c 400000000 /dev/zero | tail -c 400000000 | wc -c) || echo survived; sleep 600`), task.Resources{MemoryMB: 48})
	x, e := b.run(greedy)
	if e.Outcome.End != task.EndOutOfMemory || e.Outcome.Signal != 9 || e.Outcome.Message != "out of memory: limit 48 MiB" {
		t.Errorf("%+v %q", e.Outcome, b.log(x, ""))
	}
	b.nothingLeft(x)
	fallback := withResources(script(`dd if=/dev/zero of=/dev/null bs=100M count=1 || echo frugal`), task.Resources{MemoryMB: 48})
	fallback.Stages[0].OnOOM = task.OnOOMContinue
	if _, e := b.run(fallback); e.Outcome.End != task.EndExited || e.Outcome.ExitCode != 0 {
		t.Errorf("on_oom: continue: %+v", e.Outcome)
	}
	if err := os.WriteFile(out+"/gate", []byte("\n"), 0); err != nil {
		t.Fatal(err)
	}
	if e := b.exit(neighbour); e.Outcome.ExitCode != 0 || b.log(neighbour, "") != "alive\n" {
		t.Errorf("neighbour: %+v", e.Outcome)
	}
}
