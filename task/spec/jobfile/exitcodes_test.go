package jobfile

import (
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/spec/adopt/adopttest"
)

func TestOtherStandsForAllExitCodesWithoutAnEntry(t *testing.T) {
	spec, diags := Load("job.yaml", []byte("name: a\nrun: x\nexit_codes: {other: later, 2-64: ok, 66: retry}"), Options{})
	if len(diags) > 0 || adopttest.Old(spec).Newest().Level != 6 {
		t.Fatal(diags, spec)
	}
	const encoderNotFoundOnWindows = -1129203192
	for code, want := range map[int]task.ExitMeaning{0: task.ExitOK, 1: task.ExitLater, 2: task.ExitOK, 64: task.ExitOK, 65: task.ExitFail,
		66: task.ExitRetry, 67: task.ExitLater, 9009: task.ExitLater, encoderNotFoundOnWindows: task.ExitLater} {
		if got := spec.Stages[0].Retry.ExitCodes.Meaning(code); got != want {
			t.Errorf("%d means %s, want %s", code, got, want)
		}
	}
	if _, diags := Load("job.yaml", []byte("name: a\nrun: x\nexit_codes: {other: never}"), Options{}); len(diags) != 1 || !strings.Contains(diags[0].Message, "never") {
		t.Errorf("an unknown meaning: %+v", diags)
	}
}
