package transfer

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
	"lanjobs/transport/apitest"
)

func TestResultOfAStoppedTaskReplacesNoInput(t *testing.T) {
	for _, c := range []struct {
		name, stopped string
		force, stays  bool
		moved         int
	}{
		{"sent", "drain", true, true, 0},
		{"sent", "drain", false, true, 0},
		{"absolute", "drain", true, true, 0},
		{"sent", "", true, false, 1},
		{"other", "drain", true, false, 1},
	} {
		into := t.TempDir()
		path := filepath.Join(into, c.name)
		if err := os.WriteFile(path, []byte("whole"), 0o600); err != nil {
			t.Fatal(err)
		}
		result := apitype.ResultView{Stage: "main", Stopped: c.stopped, Name: c.name, Size: 3, Sum: filestore.SumOfText("cut")}
		api := &apitest.Fake{}
		api.HandleRaw(apitype.DownloadResult.Request, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "cut") })
		api.Reply(apitype.MarkDelivered, func(*http.Request) apitype.JobView { return apitype.JobView{} })
		clock := sysclock.New()
		call := &command.Call{Clock: clock, Machine: &client.Machine{GOOS: "linux"}, Screen: &screen.Screen{Clock: clock, Stderr: io.Discard, Quiet: true, Getenv: os.Getenv}, Report: report.New(&screen.Screen{Clock: clock, Stderr: io.Discard, Quiet: true, Getenv: os.Getenv}),
			API: &client.Client{Conn: transport.HandlerConn{Handler: api}, Clock: clock}}
		stage := task.StageSpec{Name: "main", Results: []string{"*"}, Items: []string{filepath.Join(into, "absolute")}}
		spec := &task.Spec{Dir: into, Files: []task.File{{Name: "sent", Size: 5}}, Stages: []task.StageSpec{stage}}
		r := &Results{Call: call, Job: "j1", Into: into, Force: c.force, Sources: WatchSources(call, spec, into)}
		err := r.copyAll(t.Context(), []apitype.ResultView{result}, map[string]bool{})
		text, _ := os.ReadFile(path)
		namesTheStop := err != nil && strings.Contains(err.Error(), "drain")
		if (string(text) == "whole") != c.stays || namesTheStop != c.stays {
			t.Errorf("%+v: the file has %q: %v", c, text, err)
		}
		if got := (replaced.Folder{Dir: into}).Count(); got.Files != c.moved || got.Bytes != int64(c.moved*len("whole")) {
			t.Errorf("%+v: %s are kept", c, got)
		}
	}
}
