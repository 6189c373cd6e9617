package transfer

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/fsync/fsynctest"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
	"lanjobs/transport/apitest"
)

// stoppedClock makes all downloads end within one confirmInterval.
type stoppedClock struct{ task.Clock }

func (stoppedClock) Awake() time.Duration { return 0 }

// Each result has its name as its content. Some are in the folder already, and some were delivered elsewhere before.
func TestMacFlushesOnceBeforeItConfirmsDownloads(t *testing.T) {
	into, mac := t.TempDir(), fsynctest.Use(t)
	var results []apitype.ResultView
	for i := range 300 {
		name := fmt.Sprintf("%d/%d.out", i%30, i)
		results = append(results, apitype.ResultView{Stage: "main", Name: name, Size: int64(len(name)), Sum: filestore.SumOfText(name)})
	}
	results[0].Name, results[1].Name = "there", "known"
	results[1].DeliveredTo = "elsewhere"
	for name, content := range map[string]string{"there": "0/0.out", "known": "1/1.out"} {
		if err := os.WriteFile(filepath.Join(into, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	api, confirmed := &apitest.Fake{}, 0
	api.Reply(apitype.ListResults, func(*http.Request) apitype.List[apitype.ResultView] {
		return apitype.List[apitype.ResultView]{Items: results}
	})
	api.HandleRaw(apitype.DownloadResult.Request, func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.PathValue("name")) })
	api.Reply(apitype.MarkDelivered, func(r *http.Request) apitype.JobView {
		confirmed += len(apitest.BodyOf(apitype.MarkDelivered, r).Results)
		if i := slices.IndexFunc(results, func(v apitype.ResultView) bool { return !mac.Survives(filepath.Join(into, v.Name)) }); i >= 0 {
			t.Errorf("a power cut could lose %s", results[i].Name)
		}
		return apitype.JobView{}
	})
	clock := stoppedClock{sysclock.New()}
	r := &Results{Job: "j1", Into: into, Call: &command.Call{Clock: clock, Machine: &client.Machine{GOOS: "darwin"},
		Screen: &screen.Screen{Clock: clock, Stderr: io.Discard, Quiet: true, Getenv: os.Getenv}, Report: report.New(&screen.Screen{Clock: clock, Stderr: io.Discard, Quiet: true, Getenv: os.Getenv}),
		API: &client.Client{Conn: transport.HandlerConn{Handler: api}, Clock: clock}}}
	r.unconfirmed.isFlushDue(0)
	err := r.copyNew(t.Context(), map[string]bool{})
	if count := mac.Take(into); err != nil || confirmed != 299 || count.Flushes != 1 {
		t.Errorf("%d confirmed results took %+v: %v", confirmed, count, err)
	}
}
