package commands

import (
	"net/http"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestRerunByNumberNamesTheItemsAndAsks(t *testing.T) {
	b := repeatingMachine(t, apitype.RetryPreview{
		Discarded:  &apitype.TaskGroup{Stage: "trim", Shards: "1-2", Count: 2, Items: []string{"b.mov", "c.mov"}, ItemCount: 2},
		Unfinished: &apitype.TaskGroup{Stage: "trim", Shards: "3", Count: 1, Items: []string{"d.mov"}, ItemCount: 1},
	})
	b.expect(exit.BadUsage, "retry", "v/trim/1-3", "--all")
	b.wants("stderr", b.err.String(), "Run trim/1-2 (b.mov, c.mov) of v")
	b.wants("stderr", b.err.String(), "not yet started: trim/3 (d.mov)")
	if b.retryBody() != "" {
		t.Fatal("tasks were repeated without an answer")
	}
	b.expect(exit.Done, "retry", "v/trim/1-3", "--all", "--yes")
	b.wants("stderr", b.err.String(), "repeats what has succeeded: trim/1-2 (b.mov, c.mov)")
	b.wants("the request", b.retryBody(), `"all":true`)
}

const slowJob = brokenJob + "timeout: 1m\n"

// runningMachine has the job score with a running task, whose retry has a preview.
func runningMachine(t *testing.T, submit string, preview apitype.RetryPreview) *updateMachine {
	b := newUpdateMachine(t, submit, "job.yaml", slowJob, "w.py", "slow", "list", "a\nb\n")
	b.api.jobs[0].view.Shards.Running = 1
	b.api.Reply(apitype.PreviewRetry, func(*http.Request) apitype.RetryPreview { return preview })
	return b
}

func TestMoreTimeNeedsNoFiles(t *testing.T) {
	for _, submit := range []string{"submit job.yaml", "run --detach --name score --set timeout=1m --lines list --files *.py -- python3 w.py"} {
		b := runningMachine(t, submit, apitype.RetryPreview{OnlyUpdates: true, Lengthened: 1, Effects: []string{"It gets more time."}})
		b.w.Input.Dir = t.TempDir()
		b.expect(exit.BadUsage, "retry", "score", "--update", "--set", "timeout=1h", "--set", "retry.attempts=2")
		b.expect(exit.BadUsage, "retry", "score", "--update", "--set", "timeout=5")
		b.expect(exit.BadUsage, "retry", "score", "--update", "--set", "stages.other.timeout=1h")
		b.expect(exit.Done, "retry", "score/main/1", "--update", "--set", "timeout=1h")
		b.told("It gets more time.")
		if strings.Contains(b.err.String(), "without the update") {
			t.Errorf("%s: %s", submit, b.err)
		}
		if b.sent.Stages[0].Timeout != task.Hour || !b.api.jobs[0].spec.DiffersOnlyInLimits(b.sent) || !strings.Contains(b.sent.Source, "1h") {
			t.Errorf("%s: sent %+v", submit, b.sent)
		}
	}
}

func TestALowerAtLeastNeedsNoFiles(t *testing.T) {
	for _, submit := range []string{"submit job.yaml", "run --detach --name score --lines list --files *.py -- python3 w.py"} {
		b := runningMachine(t, submit, apitype.RetryPreview{OnlyUpdates: true})
		b.w.Input.Dir = t.TempDir()
		b.expect(exit.BadUsage, "retry", "score", "--update", "--set", "stages.main.success.at_least=most")
		b.expect(exit.Done, "retry", "score", "--update", "--set", "success.at_least=1")
		if b.sent.Stages[0].Success != (task.Success{Count: 1}) || !b.api.jobs[0].spec.DiffersOnlyInAtLeast(b.sent) {
			t.Errorf("%s: sent %+v", submit, b.sent)
		}
	}
}

// The person may have corrected the script, and expects the failed tasks to get it.
func TestAnUpdateFromAWrongFolderStartsNoTask(t *testing.T) {
	b := runningMachine(t, "submit job.yaml", apitype.RetryPreview{Lengthened: 1})
	b.w.Input.Dir = t.TempDir()
	b.expect(exit.BadUsage, "retry", "score", "--update", "--set", "timeout=1h")
	b.told("no job file in this folder")
	b.expect(exit.BadUsage, "retry", "score", "--all", "--yes", "--update", "--set", "timeout=1h")
	b.told("no job file in this folder")
}

func TestTheChangeThatWithholdsALongerLimitIsNamed(t *testing.T) {
	b := runningMachine(t, "submit job.yaml", apitype.RetryPreview{NotLengthened: []apitype.TaskGroup{{Stage: "main", Shards: "1", Count: 1}}})
	b.save("w.py", "quick")
	b.expect(exit.Done, "retry", "score", "--update", "--set", "timeout=1h")
	b.told("the old time limit stays for main/1, because w.py has changed too")
	if string(b.sent.Files[0].Data) != "quick" {
		t.Errorf("the correction was not sent: %+v", b.sent)
	}
}

func TestALowerAtLeastIsSentAlone(t *testing.T) {
	b := runningMachine(t, "submit job.yaml", apitype.RetryPreview{})
	lower := []string{"retry", "score", "--update", "--set", "success.at_least=1"}
	b.expect(exit.Done, lower...)
	b.save("w.py", "quick")
	b.expect(exit.Conflict, lower...)
	b.told("can only change alone, but w.py has changed too")
}

// outdatedOnce makes the cluster refuse the first retry as outdated, and change the job's revision.
func (b *fakeMachine) outdatedOnce() {
	hasRefused := false
	b.api.Refuse = func(r *http.Request) error {
		if hasRefused || !strings.HasSuffix(r.URL.Path, "/retry") {
			return nil
		}
		hasRefused = true
		b.api.jobs[0].view.Revision = "second"
		return task.NewProblem(task.ErrStaleFence, "the job has moved on", "")
	}
}

func (b *fakeMachine) retryBodies() (bodies []string) {
	for _, r := range b.api.Requests {
		if strings.HasSuffix(r.Path, "/retry") {
			bodies = append(bodies, r.Body)
		}
	}
	return bodies
}

func TestAnUpdateStartsOverAfterAnotherAndReadsItsPipeOnce(t *testing.T) {
	b := runningMachine(t, "submit job.yaml", apitype.RetryPreview{OnlyUpdates: true})
	b.api.jobs[0].view.Revision = "first"
	b.outdatedOnce()
	b.w.Input.Stdin = strings.NewReader(strings.Replace(slowJob, "1m", "1h", 1))
	b.expect(exit.Done, "retry", "score", "--update", "-")
	bodies := b.retryBodies()
	if len(bodies) != 2 || b.sent.Stages[0].Timeout != task.Hour {
		t.Fatalf("it has sent %q, want two updates with the new timeout", bodies)
	}
	b.wants("the first request", bodies[0], `"revision":"first"`)
	b.wants("the second request", bodies[1], `"revision":"second"`)
}

func TestOnlyAnAnswerSaysWhatItHasSeen(t *testing.T) {
	preview := apitype.RetryPreview{Notes: []string{repeatsAlign}, Seen: 77}
	script := repeatingMachine(t, preview)
	script.expect(exit.Done, "retry", "v", "--all", "--yes")
	if body := script.retryBody(); strings.Contains(body, "seen") {
		t.Errorf("a script has sent %s, want no seen", body)
	}
	person := repeatingMachine(t, preview)
	person.outdatedOnce()
	person.w.Input.TTY = true
	person.w.Screen.ErrTTY = true
	person.w.Input.Stdin = strings.NewReader("y\nn\n")
	person.expect(exit.Bad, "retry", "v", "--all")
	if bodies := person.retryBodies(); len(bodies) != 1 || !strings.Contains(bodies[0], `"seen":77`) {
		t.Errorf("a person who declines the second question has sent %q, want one retry that has seen 77", bodies)
	}
}
