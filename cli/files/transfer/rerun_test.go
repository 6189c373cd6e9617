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
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
	"lanjobs/transport/apitest"
)

// rerun is a waiting command whose job has one task, with the result "frame".
type rerun struct {
	*Results
	t       *testing.T
	content string
	said    strings.Builder
}

func newRerun(t *testing.T) *rerun {
	r := &rerun{t: t}
	api := &apitest.Fake{}
	api.HandleRaw(apitype.DownloadResult.Request, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, r.content) })
	api.Reply(apitype.MarkDelivered, func(*http.Request) apitype.JobView { return apitype.JobView{} })
	clock := sysclock.New()
	quiet := &screen.Screen{Clock: clock, Stderr: &r.said, Quiet: true, Getenv: os.Getenv}
	call := &command.Call{Clock: clock, Input: &command.Input{}, Machine: &client.Machine{GOOS: "linux"}, Screen: quiet, Report: report.New(quiet),
		API: &client.Client{Conn: transport.HandlerConn{Handler: api}, Clock: clock}}
	into := t.TempDir()
	spec := &task.Spec{Dir: into, Stages: []task.StageSpec{{Name: "main", Results: []string{"*"}}}}
	r.Results = &Results{Call: call, Job: "j1", Into: into, Sources: WatchSources(call, spec, into)}
	return r
}

func (r *rerun) succeed(content string) error {
	r.content = content
	frame := apitype.ResultView{Stage: "main", Name: "frame", Size: int64(len(content)), Sum: filestore.SumOfText(content)}
	return r.copyAll(r.t.Context(), []apitype.ResultView{frame}, map[string]bool{})
}

func (r *rerun) mustSucceed(content string) {
	r.t.Helper()
	if err := r.succeed(content); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rerun) path() string { return filepath.Join(r.Into, "frame") }

func TestAWaitingCommandReplacesTheResultThatARetryHasDiscarded(t *testing.T) {
	r := newRerun(t)
	r.mustSucceed("spoilt")
	r.mustSucceed("good")
	if text, _ := os.ReadFile(r.path()); string(text) != "good" || len(r.Done) != 1 {
		t.Errorf("the file has %q, and %d results count as copied", text, len(r.Done))
	}
}

func TestARerunReplacesNoResultThatWasEdited(t *testing.T) {
	r := newRerun(t)
	r.mustSucceed("spoilt")
	if err := os.WriteFile(r.path(), []byte("mended"), 0o666); err != nil {
		t.Fatal(err)
	}
	err := r.succeed("good")
	if text, _ := os.ReadFile(r.path()); string(text) != "mended" || err == nil {
		t.Errorf("the file has %q, and the error is %v", text, err)
	}
}
