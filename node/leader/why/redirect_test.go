package why

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestFailureNamesTheFileWithItsErrors(t *testing.T) {
	silent, noisy := task.Outcome{End: task.EndExited, ExitCode: 3}, task.Outcome{End: task.EndExited, ExitCode: 3, Tail: "start"}
	for _, tt := range []struct {
		script  string
		outcome task.Outcome
		want    string
	}{
		{"ping nas &>/dev/null; backup >> backup.log 2>&1", noisy, "backup.log"},
		{"cd /srv\nbackup >> backup.log 2>&1", silent, "backup.log"},
		{"backup >/dev/null 2>&1", silent, "/dev/null"},
		{"ping nas 2>/dev/null; backup", noisy, ""},
		{"fetch 2>fetch.log\nbackup", noisy, ""},
		{"backup 2>backup.log", task.Outcome{End: task.EndStartFailed}, ""},
	} {
		got := redirection(&task.StageSpec{Run: tt.script}, &tt.outcome)
		if strings.TrimPrefix(got, "; its errors go to ") != tt.want {
			t.Errorf("%q: %q, want %q", tt.script, got, tt.want)
		}
	}
}
