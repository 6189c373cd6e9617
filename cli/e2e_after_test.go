//go:build e2e && linux

package cli_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
)

// TestProcReportAfterImport runs the example of docs/SCHEDULES.md, and looks at it as a user does.
func TestProcReportAfterImport(t *testing.T) {
	t.Parallel()
	l := cluster(t)
	n := l.leader()
	report := l.example("after-import.yaml")
	l.want(n, 0, "no job or schedule is named import yet", "submit", report)
	l.want(n, 0, "after each success of import", "schedule", "ls")
	l.want(n, 5, "its schedule runs after each success of import", "show", "report", "--why")
	l.want(n, 2, "import after report after import", "submit", l.jobFile("circle", "name: import\nschedule: {after: report}\nrun: echo\n"))

	gate := l.gate("import")
	first := l.submit(n, "name: import\nresults: [rows.csv]\nrun: |\n  until [ -e '"+gate+"' ]; do sleep 0.1; done\n  seq 5 > rows.csv\n")
	l.want(n, 0, "then report", "ls")
	l.want(n, 0, "waits for import "+first, "schedule", "show", "report")
	l.open("import")
	l.ends(n, first, task.JobSucceeded, time.Minute)
	followers := l.job(n, first).Followers
	if len(followers) != 1 || followers[0].Run == "" {
		t.Fatalf("%+v", followers)
	}
	run := string(followers[0].Run)
	l.ends(n, run, task.JobSucceeded, time.Minute)
	l.want(n, 0, "5 rows from "+first, "logs", run)
	l.want(n, 0, "after "+first, "show", run, "--why")

	again := strings.TrimSpace(l.want(n, 0, "", "schedule", "trigger", "report", "--wait", "-q"))
	l.want(n, 0, "5 rows from "+first, "logs", again)
}

// TestProcSourcesWithoutSha256sum runs the README's first job with the programs of an older Mac, on a small tree of sources.
func TestProcSourcesWithoutSha256sum(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	bin := filepath.Join(l.dir, "mac")
	if err := os.MkdirAll(filepath.Join(bin, "src"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, tool := range strings.Fields("shasum sh xargs awk find wc tr sort cat cut") {
		path, err := exec.LookPath(tool)
		if err != nil {
			t.Skipf("the test needs %s", tool)
		}
		if err := os.Symlink(path, filepath.Join(bin, tool)); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range strings.Fields("a b c d e f g h") {
		l.write(filepath.Join(bin, "src", name+".go"), "package "+name+"\n")
	}
	if err := os.WriteFile(filepath.Join(bin, "go"), []byte("#!/bin/sh\necho '"+bin+"'\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	n := &member{lab: l, name: "alone", dir: filepath.Join(l.dir, "alone")}
	l.want(n, 0, "files=8 lines=8 words=16", "run", l.example("sources.yaml"), "--set", "env.PARTS=1", "--set", "env.PATH="+bin)
}
