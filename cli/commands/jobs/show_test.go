package jobs

import (
	"bytes"
	"strings"
	"testing"

	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
)

// Most jobs have no checkpoints, and --dead is what retry does anyway.
func TestRetryHintIsPlain(t *testing.T) {
	c, out := testCall()
	j := apitype.JobView{ID: "j1", Name: "a", State: task.JobFailed, Shards: apitype.Counts{Total: 1, Failed: 1}}
	_ = await.Outcome(t.Context(), c, []apitype.JobView{j}, true)
	for _, text := range []string{out.String(), strings.Join(nextSteps(c, &j), "\n")} {
		if !strings.Contains(text, "lanjobs retry j1") || strings.Count(text, "--dead") != 1 || strings.Contains(text, "checkpoint") {
			t.Error(text)
		}
	}
}

func TestShortTimeoutIsShownAsSet(t *testing.T) {
	j := &apitype.JobView{P50Seconds: new(0.012), P99Seconds: new(0.3), SuggestedTimeout: new(10.0), Stages: []apitype.StageView{{TimeoutSeconds: 0.4}}}
	c, _ := testCall()
	if got := runTimeText(c, j); !strings.Contains(got, "P50 12ms, P99 300ms; timeout 400ms") {
		t.Error(got)
	}
}

// testCall returns a call whose messages go to a buffer.
func testCall() (*command.Call, *bytes.Buffer) {
	var out bytes.Buffer
	w := &command.World{Clock: sysclock.New(), Screen: screen.Screen{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "UTF-8" }}}
	return command.NewCall(w, nil, ""), &out
}
