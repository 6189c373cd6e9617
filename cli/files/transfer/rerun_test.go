package transfer

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
	"lanjobs/transport/apitest"
)

func TestAWaitingCommandReplacesTheResultThatARetryHasDiscarded(t *testing.T) {
	var content string
	api := &apitest.Fake{}
	api.HandleRaw(apitype.DownloadResult.Request, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, content) })
	api.Reply(apitype.MarkDelivered, func(*http.Request) apitype.JobView { return apitype.JobView{} })
	clock := sysclock.New()
	quiet := &screen.Screen{Clock: clock, Stderr: io.Discard, Quiet: true, Getenv: os.Getenv}
	call := &command.Call{Clock: clock, Machine: &client.Machine{GOOS: "linux"}, Screen: quiet, Report: report.New(quiet),
		API: &client.Client{Conn: transport.HandlerConn{Handler: api}, Clock: clock}}
	into := t.TempDir()
	spec := &task.Spec{Dir: into, Stages: []task.StageSpec{{Name: "main", Results: []string{"*"}}}}
	r := &Results{Call: call, Job: "j1", Into: into, Sources: WatchSources(call, spec, into)}
	for _, content = range []string{"spoilt", "good"} {
		frame := apitype.ResultView{Stage: "main", File: task.File{Name: "frame", Size: int64(len(content)), Sum: filestore.SumOfText(content)}}
		if err := r.copyAll(t.Context(), []apitype.ResultView{frame}, map[string]bool{}); err != nil {
			t.Fatal(err)
		}
	}
	if text, _ := os.ReadFile(filepath.Join(into, "frame")); string(text) != "good" || len(r.Done) != 1 {
		t.Errorf("the file has %q, and %d results count as copied", text, len(r.Done))
	}
}
