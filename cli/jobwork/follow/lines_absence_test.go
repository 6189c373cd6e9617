package follow

import (
	"os"
	"strings"
	"testing"

	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/memnet"
)

// A job with one shard prints no progress, but it names its lost machine.
func TestLinesNameAnAbsentMachine(t *testing.T) {
	for _, terminal := range []bool{false, true} {
		var out strings.Builder
		job := apitype.JobView{State: task.JobRunning, Shards: apitype.Counts{Total: 1, Running: 1}, Absent: []apitype.Absence{{Text: "pc does not answer"}}}
		s := &screen.Screen{Getenv: os.Getenv, Stderr: &out, ErrTTY: terminal, Size: func() (int, int) { return 80, 24 }, Clock: memnet.NewClock()}
		if Brief(report.New(s)).update([]apitype.JobView{job}); !strings.HasSuffix(out.String(), "pc does not answer\n") {
			t.Errorf("%q", out.String())
		}
	}
}

// A stuck job must not look like a slow one, but a terminal needs no reminders.
func TestATerminalIsToldOnceWhyAJobWaits(t *testing.T) {
	s, out := terminal(200, "NO_COLOR")
	d := Brief(report.New(s)).(*bar)
	for _, text := range []string{"waits: pc1 sleeps for 5m", "waits: pc1 sleeps for 4m30s", "waits: pc2 sleeps for 5m"} {
		d.delay(text)
	}
	if got := out.String(); strings.Count(got, "pc1 sleeps") != 1 || strings.Count(got, "pc2 sleeps") != 1 {
		t.Errorf("said %q", got)
	}
}
