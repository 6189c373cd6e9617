package runner

import (
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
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

func TestScriptThatCallsApplesStubFailsForItsMachine(t *testing.T) {
	tier.Medium(t)
	const notice = "xcode-select: note: No developer tools were found, requesting install.\nSee `man xcode-select`."
	for _, c := range []struct {
		goos, tail string
		want       task.NeedKind
	}{{"darwin", notice, task.NeedProgram}, {"darwin", "ValueError", ""}, {"linux", notice, ""}} {
		if got := blameStub(c.goos, task.Outcome{End: task.EndExited, ExitCode: 1, Tail: c.tail}); got.Lacks.Kind != c.want {
			t.Errorf("%s, %q: %+v", c.goos, c.tail, got)
		}
	}
}
