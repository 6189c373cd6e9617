package submit

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
)

// TestNextRunOmitsAnEqualLocalTime: the local time is left out if the schedule has the time zone of this machine.
func TestNextRunOmitsAnEqualLocalTime(t *testing.T) {
	due := time.Now().Add(time.Hour)
	for local, want := range map[string]string{screen.LocalTime(due): "next " + screen.LocalTime(due) + " (in ", "Tue 2026-12-01 03:00:00 XYZ": " here, in "} {
		c, out := testCall()
		(&Submitter{Call: c}).reportSchedule(&apitype.SubmitReply{Schedule: "nightly", Next: &apitype.OccurrenceView{Due: due, Local: local}})
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: %s", local, out)
		}
	}
}

// testCall returns a call whose messages go to a buffer.
func testCall() (*command.Call, *bytes.Buffer) {
	var out bytes.Buffer
	w := &command.World{Clock: sysclock.New(), Screen: screen.Screen{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "UTF-8" }}}
	return command.NewCall(w, nil, ""), &out
}
