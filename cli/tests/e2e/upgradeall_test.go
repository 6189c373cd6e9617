//go:build e2e && linux

package e2e

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
)

// A broken program is rolled back, and a good one reaches all machines. Their tasks and the processes that a service manager watches stay.
func TestProcUpgradeAllMachines(t *testing.T) {
	tier.Long(t) // it builds the program again
	t.Parallel()
	l := harness.NewLab(t)
	broken, good := l.Program("testdata/badprogram", "90.0.0"), l.Program(repo.Root, "90.1.0")
	l.Found("a", "b", "c")
	a, b := l.Nodes[0], l.Nodes[1]
	old, jobs := l.Status(a).Version, map[string]string{}
	for _, n := range l.Nodes {
		name := "pinned-" + n.Name
		jobs[name] = l.Submit(n, l.File(name, harness.Lease(harness.LongLease)+"\nplacement: {require: [node="+n.Name+"]}", harness.Steps))
		l.Renewed(jobs[name], harness.LongLease)
	}
	allRun := func(version string) {
		t.Helper()
		l.WaitFor(0, "all machines run "+version, func() bool {
			v := l.Status(a)
			return l.Ready(v) == 3 && !slices.ContainsFunc(v.Nodes, func(n apitype.NodeView) bool { return n.Version != version }) && l.Status(b).Version == version
		})
	}

	// The dry run and the doctor find a machine that would refuse the program, as one does below the home folders of a Synology.
	l.Must(a, "upgrade", good, "--dry-run")
	if err := os.Chmod(b.Dir, 0o777); err != nil {
		t.Fatal(err)
	}
	if _, said, code := l.CLI(a, "", "upgrade", good, "--dry-run"); code != 1 || !strings.Contains(said, b.Dir+" (chmod go-w)") {
		t.Errorf("the dry run ends with %d: %s", code, said)
	}
	if found, _, _ := l.CLI(b, "", "doctor"); !strings.Contains(found, "(chmod go-w)") {
		t.Errorf("the doctor says:\n%s", found)
	}
	if err := os.Chmod(b.Dir, 0o700); err != nil {
		t.Fatal(err)
	}

	_, said, code := l.CLI(a, "", "upgrade", broken)
	if code != 1 || !strings.Contains(said, "has stopped at") || !strings.Contains(said, "this program is broken") {
		t.Fatalf("exit %d: %s", code, said)
	}
	allRun(old)

	l.Must(a, "upgrade", good, "--healthy-for", "1s")
	allRun("90.1.0")
	for name, id := range jobs {
		awaitSaved(l, name, l.Ledger.Count(name, "saved")+1) // the task talks to its new node
		l.Open(name)
		l.Ends(a, id, task.JobSucceeded, time.Minute)
		if starts := l.Ledger.Of(name, "start"); len(starts) != 1 {
			t.Errorf("%s has started %d times", name, len(starts))
		}
	}

	// The installed program hands commands over, but only those of the folder's owner.
	if says := l.Must(b, "version", "-o", "name"); says != "90.1.0" {
		t.Errorf("the owner's command runs %s", says)
	}
	if err := os.Chmod(b.Dir, 0o777); err != nil {
		t.Fatal(err)
	}
	if says := l.Must(b, "version", "-o", "name"); says != old {
		t.Errorf("%s runs from a folder that others can change", says)
	}
	if err := os.Chmod(b.Dir, 0o700); err != nil {
		t.Fatal(err)
	}

	// The node ends with the process that was started, and the installed program starts the new one again.
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		b.Kill(sig)
		if code := b.Cmd.ProcessState.ExitCode(); sig == syscall.SIGTERM && code != 0 {
			t.Errorf("exit %d after SIGTERM", code)
		}
		l.WaitFor(0, "the node has ended", func() bool { return l.Status(b).Version == "" })
		b.Restart()
		allRun("90.1.0")
	}
}
