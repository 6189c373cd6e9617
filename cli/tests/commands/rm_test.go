package commands

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/apitest"
)

func TestRmAsksBeforeItLosesSomethingUnexpected(t *testing.T) {
	b := newFakeMachine(t)
	var deleted []task.JobID
	b.api.on(apitype.DeleteJob, b.api.findJob, func(j *fakeJob, _ *http.Request) apitype.JobView {
		deleted = append(deleted, j.view.ID)
		return j.view
	})
	for _, name := range []string{"twice", "twice", "film", "plain"} {
		b.api.add(task.Spec{Name: name}).view.State = task.JobSucceeded
	}
	b.api.add(task.Spec{Name: "waits"})
	film := &b.api.jobs[2].view
	film.HasResults, film.Shards.Succeeded = true, 1

	b.expect(exit.Conflict, "rm", "plain", "waits", "--yes")
	b.wants("stderr", b.err.String(), "lanjobs cancel --wait j000005")
	b.expect(exit.NotFound, "rm", "plain", "nonsense", "--yes")
	b.expect(exit.BadUsage, "rm", "plain", "film")
	b.expect(exit.BadUsage, "rm", "plain/main/0")
	for name, question := range map[string]string{"twice": "Several jobs", "film": "Nobody has fetched"} {
		b.w.Input.TTY, b.w.Input.Stdin = true, strings.NewReader("n\n")
		b.expect(exit.Bad, "rm", name)
		b.wants("stderr", b.err.String(), question)
	}
	b.expect(exit.Done, "rm", "plain", "j000004")
	if !slices.Equal(deleted, []task.JobID{"j000004"}) {
		t.Errorf("deleted: %v", deleted)
	}
}

func TestScriptNeedsYesToDeleteUnfetchedResults(t *testing.T) {
	b := newFakeMachine(t)
	var deleted []string
	b.api.on(apitype.DeleteJob, b.api.findJob, func(j *fakeJob, _ *http.Request) apitype.JobView {
		deleted = append(deleted, j.view.Name)
		return j.view
	})
	for name, state := range map[string]task.JobState{"unfetched": task.JobSucceeded, "fetched": task.JobSucceeded, "running": task.JobRunning} {
		j := &b.api.add(task.Spec{Name: name}).view
		j.State, j.HasResults, j.Shards.Succeeded, j.Fetched = state, true, 1, name == "fetched"
	}

	b.expect(exit.BadUsage, "rm", "unfetched")
	b.wants("stderr", b.err.String(), "confirm with --yes")
	b.expect(exit.Conflict, "rm", "running")
	b.expect(exit.Done, "rm", "fetched")
	b.expect(exit.Done, "rm", "unfetched", "--yes")
	if want := []string{"fetched", "unfetched"}; !slices.Equal(deleted, want) {
		t.Errorf("deleted %v, want %v", deleted, want)
	}
}

func TestRmTrustsTheClockOnlyIfAPersonDoes(t *testing.T) {
	for _, c := range []struct {
		typed    string // "" means a script with --yes
		code     int
		requests []bool // TrustClock of each request that deletes
	}{
		{"", exit.Done, []bool{false, false}},
		{"y\ny\n", exit.Done, []bool{true, true}},
		{"n\ny\n", exit.Done, []bool{false, false}},
		{"y\nn\n", exit.Bad, nil},
	} {
		b := newFakeMachine(t)
		var requests []bool
		b.api.Handle(apitype.DeleteOldJobs, func(r *http.Request) (apitype.OldJobsReply, error) {
			var body apitype.OldJobsBody
			err := json.NewDecoder(r.Body).Decode(&body)
			if !r.URL.Query().Has("dry_run") {
				requests = append(requests, body.TrustClock)
			}
			kept := []apitype.KeptJobs{{Reason: task.KeepClock, Jobs: []task.JobID{"jdated"}}}
			return apitype.OldJobsReply{Deleted: []task.JobID{"jold"}, Left: 2 - len(requests), Kept: kept}, err
		})
		line := []string{"rm", "--older-than", "30d"}
		if c.typed == "" {
			line = append(line, "--yes")
		}
		b.w.Input.TTY = true
		b.w.Input.Stdin = iotest.OneByteReader(strings.NewReader(c.typed)) // a terminal gives no more than a line at once
		b.expect(c.code, line...)
		if !slices.Equal(requests, c.requests) {
			t.Errorf("after %q the requests trust the clock: %v", c.typed, requests)
		}
		if c.code == exit.Done {
			b.wants("stdout", b.out.String(), "deleted 2 jobs")
			b.wants("stdout", b.out.String(), "jdated")
		}
	}
}

func TestRmSaysThatMinutesAreNoMonths(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		b.w.Clock = testClock{}
		var ages []float64
		b.api.Reply(apitype.DeleteOldJobs, func(r *http.Request) apitype.OldJobsReply {
			if !r.URL.Query().Has("dry_run") {
				ages = append(ages, apitest.BodyOf(apitype.DeleteOldJobs, r).OlderThanSeconds)
			}
			return apitype.OldJobsReply{Deleted: []task.JobID{"jold"}, Now: time.Date(2026, 11, 29, 12, 4, 11, 0, time.Local)}
		})
		k, _ := b.openTerminal("person")
		k.typeAfter(time.Hour, "y\n")
		b.expect(exit.Done, "rm", "--older-than", "1m")
		for _, part := range []string{"over 1 minute ago", "29 November 2026, 12:03:11", "write 30d"} {
			b.wants("the question", b.err.String(), part)
		}
		b.expect(exit.Done, "rm", "--older-than", "1m", "--yes")
		b.wants("stdout", b.out.String(), "deleted 1 job that ended over 1m ago")
		if len(ages) != 2 || int(ages[0]) != 3660 || ages[1] != 60 {
			t.Errorf("after an hour at the question, and with --yes, the ages are %v seconds", ages)
		}
	})
}

func TestEveryAgeIsExplainedInDays(t *testing.T) {
	for line, code := range map[string]int{
		"rm --older-than 30":                        exit.BadUsage,
		"rm --older-than 1M":                        exit.BadUsage,
		"logs j --since 30":                         exit.BadUsage,
		"run --detach --set retain=30 -- true":      exit.BadUsage,
		"run --detach --set key_window=1mo -- true": exit.BadUsage,
		"run --detach --set retain=1m -- true":      exit.Done,
		"submit job.yaml":                           exit.Done,
	} {
		b := newFakeMachine(t)
		b.write("job.yaml", "name: j\nrun: echo\nretain: 1m\n")
		b.expect(code, strings.Fields(line)...)
		if said := b.err.String(); !strings.Contains(said, "30d") || !strings.Contains(said, "m means") {
			t.Errorf("%s: %s", line, said)
		}
	}
}
