package transfer

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/node/files/filestore"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/apitest"
)

func TestNoResultLandsBeneathItsShare(t *testing.T) {
	tier.Medium(t) // a mount needs root
	point := t.TempDir()
	mount := func() error { return syscall.Mount("none", point, "tmpfs", 0, "") }
	unmount := func() error { return syscall.Unmount(point, syscall.MNT_DETACH) }
	if err := mount(); err != nil {
		t.Skipf("no disk can be mounted here: %v", err)
	}
	t.Cleanup(func() { _ = unmount() }) // fails if the test has stopped halfway

	api := &apitest.Fake{}
	api.HandleRaw(apitype.DownloadResult.Request, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "new") })
	api.Reply(apitype.MarkDelivered, func(*http.Request) apitype.JobView { return apitype.JobView{} })
	clock := sysclock.New()
	quiet := &screen.Screen{Clock: clock, Stderr: io.Discard, Quiet: true, Getenv: os.Getenv}
	call := &command.Call{Clock: clock, Machine: &client.Machine{GOOS: "linux"}, Screen: quiet, Report: report.New(quiet),
		API: &client.Client{Conn: transport.HandlerConn{Handler: api}, Clock: clock}}
	r := &Results{Call: call, Job: "j1", Into: filepath.Join(point, "not", "yet")}
	r.RememberMount()
	deliver := func() error {
		result := apitype.ResultView{Stage: "main", Name: "a", Size: 3, Sum: filestore.SumOfText("new")}
		return r.copyAll(t.Context(), []apitype.ResultView{result}, map[string]bool{})
	}

	if err := unmount(); err != nil {
		t.Fatal(err)
	}
	err := deliver()
	if err == nil || !strings.Contains(exit.Explain(err), "lanjobs get j1") {
		t.Errorf("got %v, want an error that names lanjobs get", err)
	}
	if left, _ := os.ReadDir(point); len(left) > 0 {
		t.Errorf("the bare mount point has %v", left)
	}

	if err := mount(); err != nil { // this disk lacks the folder too
		t.Fatal(err)
	}
	if err := deliver(); err != nil || isMissing(filepath.Join(r.Into, "a")) {
		t.Errorf("the result is missing after a new mount: %v", err)
	}
}
