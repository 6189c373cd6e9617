//go:build linux

package runner

import (
	"testing"

	"lanjobs/task/system/systemtest/tier"
)

func TestHandlesSIGTERM(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t)
	for script, want := range map[string]bool{
		`trap 'exit 0' TERM; echo > "$OUT/ready"; while :; do sleep 0.01 || :; done`: true,
		`echo > "$OUT/ready"; sleep 600`:                                             false,
	} {
		spec, out := withOut(b, script)
		x := b.start(spec, far())
		b.until("ready", func() bool { return content(out+"/ready") != "" })
		b.until("its process is known", func() bool {
			b.r.mu.Lock()
			defer b.r.mu.Unlock()
			return b.r.attempts[x].pid != 0
		})
		if got := b.r.HandlesSIGTERM(x); got != want {
			t.Errorf("%s: %v", script, got)
		}
		b.r.Stop(x, "cancel", 0)
		b.exit(x)
		if b.r.HandlesSIGTERM(x) {
			t.Errorf("%s: after its end", script)
		}
	}
}

func TestPidInAContainer(t *testing.T) {
	for status, want := range map[string]int{"Pid:\t301\nNSpid:\t301\t7\nNSpgid:\t301\t2\n": 7, "Pid:\t301\n": 0} {
		pid := innerPid([]byte(status))
		if pid != want {
			t.Errorf("%q has the pid %d, want %d", status, pid, want)
		}
	}
}
