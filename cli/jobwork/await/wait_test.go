package await

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
)

// TestOutcomeNamesTheRightCommand: the hint for a failed job shows the output of its failed shards.
func TestOutcomeNamesTheRightCommand(t *testing.T) {
	for _, j := range []struct {
		failed int
		want   string
	}{{1, "lanjobs show j1 --dead"}, {0, "lanjobs show j1 --why"}} {
		c, out := testCall()
		_ = Outcome(t.Context(), c, []apitype.JobView{{ID: "j1", Name: "a", State: task.JobFailed, Shards: apitype.Counts{Total: 1, Failed: j.failed}}}, true)
		if !strings.Contains(out.String(), j.want) {
			t.Errorf("%d failed: %s", j.failed, out)
		}
	}
}

// A person who stops waiting for several jobs is told which ones still run.
func TestUnfinishedOmitsEndedJobs(t *testing.T) {
	ids := []task.JobID{"a", "b", "c"}
	views := []apitype.JobView{{ID: "a", State: task.JobSucceeded}, {ID: "b", State: task.JobRunning}}
	if got := Unfinished(ids, views); !slices.Equal(got, []task.JobID{"b", "c"}) {
		t.Errorf("%v", got)
	}
	if got := Unfinished(ids[:1], views); len(got) != 1 {
		t.Errorf("the last one ended just now: %v", got)
	}
}

// testCall returns a call whose messages go to a buffer.
func testCall() (*command.Call, *bytes.Buffer) {
	var out bytes.Buffer
	w := &command.World{Clock: sysclock.New(), Screen: screen.Screen{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "UTF-8" }}}
	return command.NewCall(w, nil, ""), &out
}
