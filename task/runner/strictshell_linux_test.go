package runner

import (
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/container/podmantest"
	"lanjobs/task/system/systemtest/tier"
)

func TestImageWithoutBashIsStrict(t *testing.T) {
	tier.Slow(t)
	for _, entry := range podmantest.New(t, self(t), "").Env {
		name, value, _ := strings.Cut(entry, "=")
		t.Setenv(name, value)
	}
	b := newTestRunner(t)
	for text, want := range map[string]string{
		`echo "$LANJOBS_GPU" | cat`:                       "exit 0",
		"yes | head -1; grep x /dev/null | wc -l":         "exit 0",
		"if { echo a; false; } | grep a; then exit 3; fi": "exit 3",
		"while read x; do :; done < missing; :":           "exit 1",
		"false | cat":                                     "exit 1",
		": $(echo $LANJOBS_ITEM)":                         "exit 65: LANJOBS_ITEM is not set",
	} {
		if _, e := b.run(inImage(inStrictShell(text))); !strings.HasPrefix(e.Outcome.Full(), want) {
			t.Errorf("%s: got %s, want %s", text, e.Outcome.Full(), want)
		}
	}
}

func TestStopRunsTheExitTrapInAContainer(t *testing.T) {
	tier.Slow(t)
	for _, entry := range podmantest.New(t, self(t), "").Env {
		name, value, _ := strings.Cut(entry, "=")
		t.Setenv(name, value)
	}
	b := newTestRunner(t)
	spec := inImage(inStrictShell(`trap 'echo "code $?"' EXIT; sleep 600 & echo ready; wait`))
	spec.Stages[0].Lease.StopGrace = task.Hour
	x := b.start(spec, far())
	b.until("the script is ready", func() bool { return b.log(x, "stdout") == "ready\n" })
	b.r.Stop(x, task.StopDrain, task.Hour)
	if e := b.exit(x); e.Outcome.End != task.EndDrained || b.log(x, "stdout") != "ready\ncode 143\n" {
		t.Errorf("got %s and %q, want a drain and the trap", e.Outcome.Full(), b.log(x, "stdout"))
	}
}

func TestOurHandlerForAStopSavesNothing(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "bash")
	b := newTestRunner(t)
	for trap, want := range map[string]bool{"trap : EXIT": false, "trap exit TERM": true} {
		x := b.start(inStrictShell(trap+"; sleep 600 & echo ready; wait"), far())
		b.until("the script is ready", func() bool { return b.log(x, "stdout") == "ready\n" })
		if got := b.r.HandlesSIGTERM(x); got != want {
			t.Errorf("%s: got %t, want %t", trap, got, want)
		}
		b.r.Stop(x, task.StopDrain, 0)
		b.exit(x)
	}
}
