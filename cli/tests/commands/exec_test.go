package commands

import (
	"strings"
	"testing"

	"lanjobs/cli/jobwork/attach"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
)

func TestExecWithoutDashesReadsNoFlagOfTheCommand(t *testing.T) {
	for _, line := range []string{"ls -l", "df -h", "grep -q x log", "tail -n 5 log"} {
		b := newFakeMachine(t)
		b.expect(attach.Failed, strings.Fields("exec solve "+line)...)
		b.wants("stderr", b.err.String(), "lanjobs exec solve -- "+line)
	}
}

func TestNoCommandAdvisesToRetryAnExec(t *testing.T) {
	b := newFakeMachine(t)
	j := b.api.add(task.Spec{Name: task.ExecName})
	j.view.IsExec = true
	j.view.State = task.JobFailed
	j.view.Shards.Failed = 1
	j.view.Note = "exit 1"
	for name, code := range map[string]int{"show": exit.Done, "wait": exit.Bad} {
		b.expect(code, name, string(j.view.ID))
		if said := b.out.String() + b.err.String(); strings.Contains(said, "lanjobs retry") {
			t.Errorf("%s: %s", name, said)
		}
	}
}
