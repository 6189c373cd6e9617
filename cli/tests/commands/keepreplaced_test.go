package commands

import (
	"slices"
	"testing"

	"lanjobs/cli/terminal/exit"
)

func TestScheduleWithForceSaysHowLongItKeepsReplacedFiles(t *testing.T) {
	b := newFakeMachine(t)
	b.write("report.sh", "")
	schedule := func(flags ...string) []string {
		return slices.Concat([]string{"run", "--schedule", "1d", "--force", "--files", "report.sh", "--results", "report.html"}, flags, []string{"--", "sh", "report.sh"})
	}
	b.expect(exit.BadUsage, schedule()...)
	b.wants("stderr", b.err.String(), "--keep-replaced")
	b.expect(exit.Done, schedule("--keep-replaced", "30d")...)
	b.expect(exit.Done, schedule("--keep-replaced", "0")...)
	b.expect(exit.Done, schedule("--sync")...)
}
