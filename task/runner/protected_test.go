package runner

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestFailuresOnAMacNameFullDiskAccess(t *testing.T) {
	const refused = "/Volumes/media: operation not permitted"
	for o, want := range map[task.Outcome]bool{
		{End: task.EndExited, ExitCode: 1, Tail: refused}:            true,
		{End: task.EndSetupFailed, Message: "exit 1", Tail: refused}: true,
		{End: task.EndUnmet, Message: "path " + refused}:             true,
		{End: task.EndStartFailed, Message: "workdir " + refused}:    true,
		{End: task.EndNoFile, Message: "on nas: " + refused}:         false,
		{End: task.EndTimeout, Tail: refused}:                        false,
	} {
		got := explainProtected("darwin", "/opt/lanjobs", o)
		text := got.String() + got.Detail()
		if named := strings.Contains(text, "/opt/lanjobs") && strings.Contains(text, "Full Disk Access"); named != want {
			t.Errorf("%+v: %s", o, text)
		}
		stage := task.StageSpec{Paths: []string{"/Volumes/media"}, Programs: []string{"ffmpeg"}}
		if need := stage.Lacked(task.Need{}, got.Message); o.End == task.EndUnmet && need.Name != "/Volumes/media" {
			t.Errorf("the leader would look for %q", need)
		}
	}
}
