package commands

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/apitest"
)

// machineWithList has the job list with three tasks. A cancelled task of it is stopping until the returned flag is set.
func machineWithList(t *testing.T) (b *fakeMachine, hasEnded *bool) {
	b, hasEnded = newFakeMachine(t), new(bool)
	j := b.api.add(task.Spec{Name: "list", Stages: []task.StageSpec{{Name: "main", Shards: 3}}})
	b.api.Handle(apitype.CancelShards, func(r *http.Request) (apitype.CancelledShards, error) {
		named := apitest.BodyOf(apitype.CancelShards, r).Shards
		v := apitype.CancelledShards{Job: j.view.ID, Name: "list", Stage: "main", Items: 1, MostSuccesses: 2, NeededSuccesses: 3, KeepsFiles: true}
		v.MostSuccesses = min(2, 3-int64(named[0].Last)) // as if the tasks were cancelled in their order
		if named[0].Last > 2 {
			return v, task.NewProblem(task.ErrNotFound, "it does not exist", "")
		}
		if *hasEnded {
			v.Cancelled = named
		} else {
			v.Stopping = named
		}
		return v, nil
	})
	return b, hasEnded
}

func TestCancelOfATaskNamesTheWaysOn(t *testing.T) {
	b, _ := machineWithList(t)
	b.expect(exit.Done, "cancel", "list/1")
	b.wants("stdout", b.out.String(), "j000001/main/1 is stopping")
	for _, step := range []string{"retry j000001/main/1", "retry j000001 --update --set success.at_least=2", "get j000001/main/1 --failed"} {
		b.wants("stderr", b.err.String(), "lanjobs "+step)
	}
}

func TestCancelChecksAllOperandsFirst(t *testing.T) {
	for wrong, code := range map[string]int{"list/main/9": exit.NotFound, "list/other/0": exit.NotFound, "list/main": exit.BadUsage, "list/main/0#1": exit.BadUsage} {
		b, _ := machineWithList(t)
		b.expect(code, "cancel", "--yes", "list", "list/main/0", wrong)
		changes := func(r apitest.Request) bool { return r.Method != "GET" && !strings.Contains(r.Query, "dry_run=1") }
		if i := slices.IndexFunc(b.api.Requests, changes); i >= 0 {
			t.Errorf("%s: %+v", wrong, b.api.Requests[i])
		}
	}
}

func TestCancelWaitsForTheTaskAndNotForItsJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, hasEnded := machineWithList(t)
		b.expect(exit.TimedOut, "cancel", "list/main/1", "--wait", "--timeout", "5s")
		b.api.changeAfter(time.Minute, func() { *hasEnded = true })
		b.expect(exit.Done, "cancel", "list/main/1", "--wait", "-o", "json")
		var v apitype.CancelledShards
		if err := json.Unmarshal([]byte(b.out.String()), &v); err != nil || len(v.Cancelled) != 1 || len(v.Stopping) > 0 {
			t.Errorf("%v\n%s", err, b.out)
		}
	})
}

func TestCancelWaitNamesSurvivorsAndNoOtherWarning(t *testing.T) {
	for _, operand := range []string{"list", "list/main/1"} {
		synctest.Test(t, func(t *testing.T) {
			b, hasEnded := machineWithList(t)
			view := &b.api.find("list").view
			view.Warnings = []string{"a file was dropped", "rsync (pid 7) is left"}
			view.SurvivorWarnings = view.Warnings[1:]
			b.api.changeAfter(time.Minute, func() { *hasEnded = true })
			b.expect(exit.Done, "cancel", "-q", operand, "--wait")
			if got, want := b.err.String(), "lanjobs: warning: rsync (pid 7) is left.\n"; got != want {
				t.Errorf("%s: got %q, want %q", operand, got, want)
			}
		})
	}
}

func TestCancelOfANameNamesTheOtherJobs(t *testing.T) {
	b := newFakeMachine(t)
	j := b.api.add(task.Spec{Name: "fit"})
	j.view.AfterCancel = &apitype.AfterCancel{OwnNamesakes: []task.JobID{"j000007", "j000005"}}
	b.expect(exit.Done, "cancel", "fit")
	for _, want := range []string{"2 other jobs", "lanjobs cancel --yes j000007 j000005"} {
		b.wants("stderr", b.err.String(), want)
	}
	if b.expect(exit.Done, "cancel", "j000001"); strings.Contains(b.err.String(), "j000007") {
		t.Errorf("an id means one job: %s", b.err)
	}
	if b.expect(exit.Done, "cancel", "fit", "-q"); b.err.String() != "" {
		t.Errorf("-q prints %s", b.err)
	}
}

func TestGetWaitsForTheFilesOfCancelledTasksButNotForEver(t *testing.T) {
	for copyTakes, want := range map[time.Duration]time.Duration{time.Minute: time.Minute, 0: task.MaxKeepTime.Duration()} {
		synctest.Test(t, func(t *testing.T) {
			b := newFakeMachine(t)
			j := b.api.add(task.Spec{Name: "train", Stages: []task.StageSpec{{Name: "main", Shards: 2}}})
			j.view.State = task.JobCancelled
			j.view.HasResults = true
			j.view.ComingFiles = []apitype.ComingFiles{{Stage: "main", Shard: 1, NodeName: "nas"}}
			b.api.ReplyJSON(apitype.ListResults, `{"items": []}`)
			if copyTakes > 0 {
				b.api.changeAfter(copyTakes, func() { j.view.ComingFiles = nil })
			}
			began := time.Now()
			b.expect(exit.NotFound, "get", "train/main/0", "--failed")
			b.expect(exit.NotFound, "get", "train")
			if waited := time.Since(began); waited > time.Second {
				t.Errorf("other files have waited %s", waited)
			}
			b.expect(exit.NotFound, "get", "train", "--failed")
			b.wants("stderr", b.err.String(), "stored on nas")
			if waited := time.Since(began); waited < want || waited > want+2*time.Second {
				t.Errorf("it has waited %s, want %s", waited, want)
			}
		})
	}
}

func TestCancelOfSeveralOperandsAdvisesOnce(t *testing.T) {
	b, _ := machineWithList(t)
	b.expect(exit.Done, "cancel", "--yes", "list/1", "list/main/2")
	b.wants("stderr", b.err.String(), "lanjobs retry j000001/main/1-2 ")
	b.wants("stderr", b.err.String(), "success.at_least=1")
	if strings.Contains(b.err.String(), "at_least=2") {
		t.Errorf("that is too high by now: %s", b.err)
	}
	b.expect(exit.Done, "cancel", "--yes", "list/1", "list")
	if strings.Contains(b.err.String(), "at_least") {
		t.Errorf("the whole job is cancelled: %s", b.err)
	}
}

func TestCancelDoesNotAdviseAVideoWithoutAPart(t *testing.T) {
	b, _ := machineWithList(t)
	b.api.jobs[0].view.Video = &apitype.VideoView{}
	b.expect(exit.Done, "cancel", "list/1")
	b.wants("stderr", b.err.String(), "lanjobs retry j000001/main/1")
	if strings.Contains(b.err.String(), "at_least") {
		t.Error(b.err)
	}
}

func TestGetNamesAMachineThatIsAwayWithTheFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeMachine(t)
		j := b.api.add(task.Spec{Name: "train"})
		j.view.State = task.JobCancelled
		j.view.HasResults = true
		j.view.ComingFiles = []apitype.ComingFiles{{Stage: "main", NodeName: "nas", Away: true}}
		b.api.ReplyJSON(apitype.ListResults, `{"items": []}`)
		began := time.Now()
		b.expect(exit.NotFound, "get", "train", "--failed")
		b.wants("stderr", b.err.String(), "nas went offline")
		if waited := time.Since(began); waited > time.Second {
			t.Errorf("it has waited %s", waited)
		}
	})
}
