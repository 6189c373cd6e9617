package commands

import (
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestSubmitWritesTheDefaultsThatAllMembersKnow(t *testing.T) {
	for _, c := range []struct {
		level    int
		attempts int
		isStrict bool
	}{
		{task.OldestLevel, 3, false},
		{task.StrictDefaults.Level, 1, true},
	} {
		b := newEditMachine(t, "", `-- wc`)
		b.api.view.Level = c.level
		b.api.view.HeldBackBy = []string{apitype.HeldBack("nas", task.OldestRelease)}
		b.write("job.yaml", "name: night\nschedule: {every: 1d}\nworkdir: /w\nrun: x\n")
		b.expect(exit.Done, "submit", "-q", "job.yaml")
		spec := b.api.specs["night"]
		if spec.IsStrict() != c.isStrict || spec.Stages[0].Retry.Attempts != c.attempts {
			t.Errorf("level %d: got the stage %+v, want strict %t and %d attempts", c.level, spec.Stages[0], c.isStrict, c.attempts)
		}
		if namesMember := strings.Contains(b.err.String(), "nas"); namesMember == c.isStrict {
			t.Errorf("level %d: got the messages %q; only a lenient job must name the member to upgrade", c.level, b.err)
		}
	}
}

// The cure of the refusal is --at-stop, which a member of 0.13.0 would not know.
func TestSavingTrapIsRefusedOnlyOnceAllMembersAreUpgraded(t *testing.T) {
	for level, want := range map[int]int{task.OldestLevel: exit.Done, task.StrictDefaults.Level: exit.BadUsage} {
		b := newFakeMachine(t)
		b.api.view.Level = level
		b.write("job.yaml", "name: j\nrun: trap 'echo 5 | lanjobs task checkpoint; exit 1' TERM; sleep 9\n")
		b.expect(want, "submit", "job.yaml")
	}
}
