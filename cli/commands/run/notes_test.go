package run

import (
	"os"
	"strings"
	"testing"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
)

// With --sync, --force runs the rows again that are in doubt.
func TestForceWithoutResultsHasAnEffectOnlyWithSync(t *testing.T) {
	for _, syncs := range []bool{false, true} {
		var said strings.Builder
		e := &Executor{call: &command.Call{Screen: &screen.Screen{Stderr: &said, Getenv: os.Getenv}, Report: report.New(&screen.Screen{Stderr: &said, Getenv: os.Getenv})}, request: &request.Request{}}
		e.request.Results.Force = true
		e.request.Results.Sync = syncs
		e.noteIneffectiveFlags(&task.Spec{})
		if strings.Contains(said.String(), "--force has no effect") == syncs {
			t.Errorf("with --sync=%t: %q", syncs, said.String())
		}
	}
}
