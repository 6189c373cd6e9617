//go:build e2e && linux

package cli_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
)

// program builds the module in dir with a version.
func (l *lab) program(dir, version string) string {
	l.t.Helper()
	exe := filepath.Join(l.dir, version, "lanjobs")
	cmd := exec.Command("go", "build", "-buildvcs=false", "-ldflags", "-s -w -X main.version="+version, "-o", exe, ".")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		l.t.Fatalf("go build: %v\n%s", err, out)
	}
	return exe
}

// A broken program is rolled back, and a good one reaches all machines. Their tasks and the processes that a service manager watches stay.
func TestProcUpgradeAllMachines(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	broken, good := l.program("testdata/badprogram", "90.0.0"), l.program("..", "90.1.0")
	l.found("a", "b", "c")
	a, b := l.nodes[0], l.nodes[1]
	old, jobs := l.status(a).Version, map[string]string{}
	for _, n := range l.nodes {
		name := "pinned-" + n.name
		jobs[name] = l.submit(n, l.file(name, lease(longLease)+"\nplacement: {require: [node="+n.name+"]}", steps))
		l.renewed(jobs[name], longLease)
	}
	allRun := func(version string) {
		t.Helper()
		l.waitFor(0, "all machines run "+version, func() bool {
			v := l.status(a)
			return l.ready(v) == 3 && !slices.ContainsFunc(v.Nodes, func(n task.NodeView) bool { return n.Version != version }) && l.status(b).Version == version
		})
	}

	// The dry run and the doctor find a machine that would refuse the program, as one does below the home folders of a Synology.
	l.must(a, "upgrade", good, "--dry-run")
	if err := os.Chmod(b.dir, 0o777); err != nil {
		t.Fatal(err)
	}
	if _, said, code := l.cli(a, "", "upgrade", good, "--dry-run"); code != 1 || !strings.Contains(said, b.dir+" (chmod go-w)") {
		t.Errorf("the dry run ends with %d: %s", code, said)
	}
	if found, _, _ := l.cli(b, "", "doctor"); !strings.Contains(found, "(chmod go-w)") {
		t.Errorf("the doctor says:\n%s", found)
	}
	if err := os.Chmod(b.dir, 0o700); err != nil {
		t.Fatal(err)
	}

	_, said, code := l.cli(a, "", "upgrade", broken)
	if code != 1 || !strings.Contains(said, "has stopped at") || !strings.Contains(said, "this program is broken") {
		t.Fatalf("exit %d: %s", code, said)
	}
	allRun(old)

	l.must(a, "upgrade", good, "--healthy-for", "1s")
	allRun("90.1.0")
	for name, id := range jobs {
		l.saved(name, l.ledger.count(name, "saved")+1) // the task talks to its new node
		l.open(name)
		l.ends(a, id, task.JobSucceeded, time.Minute)
		if starts := l.ledger.of(name, "start"); len(starts) != 1 {
			t.Errorf("%s has started %d times", name, len(starts))
		}
	}

	// The installed program hands commands over, but only those of the folder's owner.
	if says := l.must(b, "version", "-o", "name"); says != "90.1.0" {
		t.Errorf("the owner's command runs %s", says)
	}
	if err := os.Chmod(b.dir, 0o777); err != nil {
		t.Fatal(err)
	}
	if says := l.must(b, "version", "-o", "name"); says != old {
		t.Errorf("%s runs from a folder that others can change", says)
	}
	if err := os.Chmod(b.dir, 0o700); err != nil {
		t.Fatal(err)
	}

	// The node ends with the process that was started, and the installed program starts the new one again.
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		b.kill(sig)
		if code := b.cmd.ProcessState.ExitCode(); sig == syscall.SIGTERM && code != 0 {
			t.Errorf("exit %d after SIGTERM", code)
		}
		l.waitFor(0, "the node has ended", func() bool { return l.status(b).Version == "" })
		b.restart()
		allRun("90.1.0")
	}
}
