//go:build e2e && linux

package e2e

import (
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// startHanging submits a job whose tasks hang, and waits until exec can read the file of each.
func startHanging(l *harness.Lab, name, keys string, tasks ...string) (id string) {
	a := l.Nodes[0]
	id = l.Submit(a, l.File(name, keys, `echo "stuck on $LANJOBS_NODE" >solver.log; echo $$ >pid; exec sleep 600`))
	for _, ref := range tasks {
		l.WaitFor(harness.Patience, ref+" hangs", func() bool {
			_, _, code := l.CLI(a, "", "exec", id+"/"+ref, "--", "test", "-s", "pid")
			return code == 0
		})
	}
	return id
}

func TestProcExecLooksInsideATask(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	a := l.Nodes[0]
	id := startHanging(l, "solve", "", "main/0")

	stdout, stderr, code := l.CLI(a, "", "exec", "solve", "--", "sh", "-c", `cat solver.log; printf '[%s]' "$@"; exit 75`, "sh", "{}", "${HOME}", "*")
	if stdout != "stuck on a\n[{}][${HOME}][*]" || code != 75 || !strings.Contains(stderr, id+"/main/0 on a") {
		t.Errorf("exit %d, stdout %q, stderr %q", code, stdout, stderr)
	}
	l.Want(a, 127, "no-such-program", "exec", "solve", "--", "no-such-program")
	l.Want(a, 125, "lanjobs exec solve -- ls", "exec", "solve", "ls")
	l.Want(a, 125, "COMMAND is missing", "exec", "solve")
	l.Want(a, 125, "does not exist", "exec", "solve/main/7", "--", "true")
	l.Want(a, 125, "at attempt 1", "exec", "solve/main/0#2", "--", "true")

	l.Command("sh", "-c", `"$0" exec --data-dir "$1" solve -- yes | head -1`, l.Exe, a.Dir)
	if state := l.Job(a, "exec").State; state != task.JobCancelled {
		t.Errorf("after its reader has gone, the job is %s", state)
	}
	if dead := l.Must(a, "ls", "--dead", "-o", "name"); dead != "" {
		t.Errorf("these are offered for a retry: %s", dead)
	}
	if jobs := l.Status(a).Jobs; len(jobs) != 1 {
		t.Errorf("status lists %d jobs", len(jobs))
	}

	l.Must(a, "queue", "pause", "default")
	l.Must(a, "node", "drain", "a", "--deadline", "1h")
	l.Want(a, 0, "stuck on a", "exec", "solve", "--", "cat", "solver.log")

	// The log is opened before the kill, because the task's end deletes its folder.
	l.Want(a, 125, "the task has ended", "exec", "solve", "--", "sh", "-c", "exec <solver.log; kill $(cat pid); exec tail -f")
	l.Want(a, 125, "lanjobs logs "+id+"/main/0", "exec", "solve", "--", "true")
}

func TestProcExecHidesNoJobAndChoosesNoTask(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	a := l.Nodes[0]
	id := startHanging(l, "exec", "shards: 2\nresources: {slot: false}", "main/0", "main/1")
	if found := l.Job(a, "exec").ID; string(found) != id {
		t.Errorf("the name means %s, and not %s", found, id)
	}
	l.Want(a, 125, id+"/main/1 on a", "exec", "exec", "--", "true")
}

func TestProcExecGivesUpASilentMachine(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a", "b", "c")
	leader := l.Leader()
	silent := l.Others(leader)[0]
	id := startHanging(l, "solve", "placement: {require: [node="+silent.Name+"]}", "main/0")
	silent.Freeze()
	defer silent.Thaw()
	l.Want(leader, 125, "has not accepted the command", "exec", id, "--", "true")
}
