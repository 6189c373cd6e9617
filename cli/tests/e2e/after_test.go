//go:build e2e && linux

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// TestProcReportAfterImport runs the example of docs/guides/schedules.md, and looks at it as a user does.
func TestProcReportAfterImport(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	n := l.Leader()
	report := l.Example("after-import.yaml")
	l.Want(n, 0, "no job or schedule is named import yet", "submit", report)
	l.Want(n, 0, "after each success of import", "schedule", "ls")
	l.Want(n, 5, "its schedule runs after each success of import", "show", "report", "--why")
	l.Want(n, 2, "import after report after import", "submit", l.JobFile("circle", "name: import\nschedule: {after: report}\nrun: echo\n"))

	gate := l.Gate("import")
	first := l.Submit(n, "name: import\nresults: [rows.csv]\nrun: |\n  until [ -e '"+gate+"' ]; do sleep 0.1; done\n  seq 5 > rows.csv\n")
	l.Want(n, 0, "then report", "ls")
	l.Want(n, 0, "waits for import "+first, "schedule", "show", "report")
	l.Open("import")
	l.Ends(n, first, task.JobSucceeded, time.Minute)
	followers := l.Job(n, first).Followers
	if len(followers) != 1 || followers[0].Run == "" {
		t.Fatalf("%+v", followers)
	}
	run := string(followers[0].Run)
	l.Ends(n, run, task.JobSucceeded, time.Minute)
	l.Want(n, 0, "5 rows from "+first, "logs", run)
	l.Want(n, 0, "after "+first, "show", run, "--why")

	again := strings.TrimSpace(l.Want(n, 0, "", "schedule", "trigger", "report", "--wait", "-q"))
	l.Want(n, 0, "5 rows from "+first, "logs", again)
}

// TestProcSourcesWithoutSha256sum runs the README's sources.yaml with the programs of an older Mac, on a small tree of sources.
// GOROOT/src is a link, as in Debian's Go package.
func TestProcSourcesWithoutSha256sum(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	bin := filepath.Join(l.Dir, "mac")
	if err := os.MkdirAll(filepath.Join(bin, "share"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("share", filepath.Join(bin, "src")); err != nil {
		t.Fatal(err)
	}
	for tool := range strings.FieldsSeq("shasum sh xargs awk find wc tr sort cat cut") {
		path, err := exec.LookPath(tool)
		if err != nil {
			t.Skipf("the test needs %s", tool)
		}
		if err := os.Symlink(path, filepath.Join(bin, tool)); err != nil {
			t.Fatal(err)
		}
	}
	for name := range strings.FieldsSeq("a b c d e f g h") {
		l.Write(filepath.Join(bin, "src", name+".go"), "package "+name+"\n")
	}
	if err := os.WriteFile(filepath.Join(bin, "go"), []byte("#!/bin/sh\necho '"+bin+"'\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	n := &harness.Member{Lab: l, Name: "alone", Dir: filepath.Join(l.Dir, "alone")}
	l.Want(n, 0, "has 8 files, 8 lines and 16 words", "run", l.Example("sources.yaml"), "--set", "env.PARTS=1", "--set", "env.PATH="+bin)
}
