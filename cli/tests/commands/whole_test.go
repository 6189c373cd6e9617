package commands

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestOrderedLogsExitWithZeroOnlyIfTheSelectedTasksHaveEnded(t *testing.T) {
	for _, c := range []struct {
		state, line string // of the second task
		code        int
	}{
		{"running", "sweep/fit -k", exit.Bad},
		{"running", "sweep/fit -o json", exit.Bad},
		{"backoff", "sweep/fit -o json", exit.Bad},
		{"running", "sweep/fit/0 -k", exit.Done},
		{"running", "sweep/fit/0 -o json", exit.Done},
		{"running", "sweep/fit", exit.Done},
		{"succeeded", "sweep/fit -k", exit.Done},
		{"failed", "sweep/fit -k", exit.Bad},
		{"failed", "sweep/fit -o json", exit.Done},
	} {
		for _, isLog := range []bool{false, true} {
			b := newFakeMachine(t)
			sweep(b, "first\n", "second\n")
			b.api.jobs[0].view.State = task.JobRunning
			b.api.jobs[0].shards[1].State = c.state
			b.w.Screen.OutLog = isLog
			b.expect(c.code, strings.Fields("logs -q "+c.line)...)
			b.wants("stdout", b.out.String(), "first")
			if c.code != exit.Done && c.state != "failed" {
				b.wants("stderr", b.err.String(), "lanjobs wait j000001")
			}
		}
	}
}

func TestOrderedLogsOfAStageWithoutItsListAreIncomplete(t *testing.T) {
	for state, says := range map[string]string{"waiting": "no tasks yet", "skipped": "was skipped"} {
		b := newFakeMachine(t)
		sweep(b, "first\n", "second\n")
		job := &b.api.jobs[0].view
		job.State = map[string]task.JobState{"waiting": task.JobRunning, "skipped": task.JobFailed}[state]
		job.Stages = []apitype.StageView{job.Stages[0], {Name: "plot", State: state}}
		b.expect(exit.Done, "logs", "sweep/fit", "-o", "json")
		b.expect(exit.Bad, "logs", "sweep", "-o", "json")
		b.wants("stderr", b.err.String(), says)
	}
}

func TestOrderedLogsOfASkippedStageFailOnlyAfterAFailure(t *testing.T) {
	for state, code := range map[task.JobState]int{task.JobFailed: exit.Bad, task.JobSucceeded: exit.Done} {
		b := newFakeMachine(t)
		sweep(b)
		job := b.api.jobs[0]
		job.view.State = state
		job.view.Stages[0].State = "skipped"
		job.shards[0].State = "skipped"
		job.shards[1].State = "skipped"
		b.expect(code, "logs", "sweep/fit", "-k")
	}
}

func TestOrderedLogsWithoutTheirMiddleFailWhereverTheyGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := redirected(t, 1, func(int, *http.Request) logAnswer { return gapped })
		b.w.Screen.OutLog = true
		b.expect(exit.Done, "run", "--", "dump")
		for _, atTerminal := range []bool{false, true} {
			b.w.Screen.OutTTY = atTerminal
			b.expect(exit.Bad, "logs", "j000001", "-k")
			b.wants("stderr", b.err.String(), "middle is missing")
		}
	})
}

func TestAQuietWaitSaysWhyItFails(t *testing.T) {
	for _, state := range []task.JobState{task.JobFailed, task.JobCancelled, task.JobExpired, task.JobSucceeded} {
		b := newFakeMachine(t)
		job := &b.api.add(task.Spec{Name: "backup"}).view
		job.State = state
		job.Reason = "the disk is full"
		code := b.run("wait", "-q", "backup")
		if says := strings.Contains(b.err.String(), job.Reason); says != (code != exit.Done) {
			t.Errorf("%s: got exit code %d and %q, want the reason exactly after a failure", state, code, b.err)
		}
	}
}
