package commands

import (
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

const colleague = "ben@pc (c1f3)"

// clashingMachine has two jobs called python3. It returns the newer one, which is a colleague's.
func clashingMachine(t *testing.T, state task.JobState) (*fakeMachine, *apitype.JobView) {
	b := newFakeMachine(t)
	spec := task.Spec{Name: "python3", Stages: []task.StageSpec{{Name: "main", Shards: 1}}}
	b.api.add(spec).view.By = "anna@mini-1"
	theirs := &b.api.add(spec).view
	theirs.By = colleague
	theirs.State = state
	b.api.on(apitype.GetJob, b.api.findJob, func(j *fakeJob, r *http.Request) apitype.JobView {
		v := j.view
		v.ColleaguesJob = r.PathValue("ref") == spec.Name
		return v
	})
	return b, theirs
}

// machineWithScheduleOf has the schedule of night.yaml, with a password from --set.
func machineWithScheduleOf(t *testing.T, owner string) *fakeMachine {
	b := newFakeMachine(t)
	b.write("night.yaml", nightFile)
	b.expect(exit.Done, "submit", "night.yaml", "--set", "env.PASSWORD=kept")
	b.api.schedules[0].By = owner
	b.api.schedules[0].ColleaguesSchedule = owner == colleague
	return b
}

func TestNoCommandChangesAColleaguesJobByItsName(t *testing.T) {
	for _, line := range []string{"pause python3", "resume python3", "priority python3 70", "cancel python3", "cancel --yes j000001 python3",
		"cancel python3/main/0", "retry python3", "retry python3 --all --yes", "rm --yes python3"} {
		b, theirs := clashingMachine(t, task.JobFailed)
		b.expect(exit.Conflict, strings.Fields(line)...)
		b.wants(line, b.err.String(), "j000002, which belongs to "+colleague)
		if theirs.State != task.JobFailed {
			t.Errorf("%s has left the job %s, want failed", line, theirs.State)
		}
	}
	b, _ := clashingMachine(t, task.JobRunning)
	b.run("exec", "python3", "--", "true")
	b.wants("exec", b.err.String(), "belongs to "+colleague)
	b.expect(exit.Done, "show", "python3")
	b.expect(exit.Done, "cancel", "j000002")
}

func TestRootIsToldWhoseJobItCancels(t *testing.T) {
	for sudoUser, isTold := range map[string]bool{"": true, "anna": true, "ben": false} {
		b := newFakeMachine(t)
		b.root = true
		b.env["SUDO_USER"] = sudoUser
		b.api.add(task.Spec{Name: "fit"}).view.By = colleague
		if b.expect(exit.Done, "cancel", "fit"); strings.Contains(b.err.String(), "ben@pc") != isTold {
			t.Errorf("sudo by %q: %q", sudoUser, b.err)
		}
	}
}

func TestRmDeletesARunOfAColleaguesScheduleOnlyByItsID(t *testing.T) {
	b := machineWithScheduleOf(t, colleague)
	run := &b.api.add(task.Spec{Name: "night", Stages: []task.StageSpec{{Name: "main", Shards: 1}}}).view
	run.Schedule = "night"
	run.State = task.JobSucceeded
	b.api.Reply(apitype.DeleteJob, func(*http.Request) apitype.JobView { return *run })
	b.expect(exit.Conflict, "rm", "--yes", "night")
	b.wants("stderr", b.err.String(), "belongs to "+colleague)
	b.expect(exit.Done, "rm", "--yes", string(run.ID))
}

func TestOnlyATerminalGetsAColumnForSeveralOwners(t *testing.T) {
	for _, c := range []struct {
		by, startedBy         string
		atTerminal, hasColumn bool
	}{
		{colleague, "", true, true},
		{colleague, "", false, false},
		{"anna@laptop (c2a0)", "", true, false},
		{"browser-on-iphone (c2a0)", "", true, false},
		{"lanjobs@nas", "anna@mini-1", true, false},
	} {
		b, newer := clashingMachine(t, task.JobRunning)
		newer.By = c.by
		newer.For = c.startedBy
		b.w.Screen.OutTTY = c.atTerminal
		for _, command := range []string{"ls", "status"} {
			b.expect(exit.Done, command, "--color", "never")
			words := strings.Fields(b.out.String())
			if slices.Contains(words, "BY") != c.hasColumn || slices.Contains(words, "ben") != c.hasColumn {
				t.Errorf("%s with %+v:\n%s", command, c, b.out)
			}
		}
	}
}

func TestShowTellsATerminalWhoCancelled(t *testing.T) {
	b, j := clashingMachine(t, task.JobCancelled)
	j.CancelledBy = "carl@nas"
	for _, atTerminal := range []bool{true, false} {
		b.w.Screen.OutTTY = atTerminal
		b.expect(exit.Done, "show", string(j.ID))
		if strings.Contains(b.out.String(), j.CancelledBy) != atTerminal {
			t.Errorf("at a terminal: %t\n%s", atTerminal, b.out)
		}
	}
}

func TestAColleaguesScheduleNeedsReplaceAndKeepsItsPassword(t *testing.T) {
	b := machineWithScheduleOf(t, colleague)
	b.openTerminal("person")
	for _, line := range []string{"submit night.yaml --yes --set priority=70", "schedule edit night --set priority=70", "schedule rm night"} {
		b.expect(exit.Conflict, strings.Fields(line)...)
		b.wants(line, b.err.String(), "belongs to "+colleague)
		b.wants(line, b.err.String(), "--replace")
	}
	b.expect(exit.Done, "submit", "-q", "--replace", "night.yaml", "--set", "priority=70")
	if env := b.api.specs["night"].Stages[0].Env; !slices.Contains(env, task.KV{Name: "PASSWORD", Value: "kept"}) {
		t.Errorf("the schedule has %v", env)
	}
}

func TestAnUnchangedOrOwnScheduleBringsNoQuestion(t *testing.T) {
	for owner, line := range map[string]string{
		colleague:                  "submit night.yaml",
		"anna@laptop (c2a0)":       "submit night.yaml --set priority=70",
		"browser-on-iphone (c2a0)": "submit night.yaml --set priority=70",
	} {
		b := machineWithScheduleOf(t, owner)
		b.w.Input.TTY = true
		b.w.Input.ErrTerminal = true
		b.w.Input.Stdin = strings.NewReader("n\n")
		b.expect(exit.Done, strings.Fields(line)...)
	}
}

func TestSubmitSaysWhereTheResultsOfAScheduleStay(t *testing.T) {
	for key, want := range map[string]string{"": "for 30d, and those of the newest success", "retain: 2h": "for 2h. To fetch them: lanjobs get meter"} {
		b := newFakeMachine(t)
		b.api.ReplyJSON(apitype.FindMissingFiles, `{}`)
		b.write("meter.yaml", "name: meter\nschedule: {every: 24h}\nresults: [out]\nrun: date > out\n"+key)
		b.expect(exit.Done, "submit", "meter.yaml")
		b.wants("stderr", b.err.String(), want)
	}
}

func TestGetByNameLeavesAColleaguesResultsInTheCluster(t *testing.T) {
	for ref, wantsMark := range map[string]bool{"python3": false, "j000002": true} {
		b, theirs := clashingMachine(t, task.JobSucceeded)
		theirs.HasResults = true
		theirs.Ended = new(time.Now())
		b.api.ReplyJSON(apitype.ListResults, `{"items": [{"stage": "main", "name": "model", "sha256": "`+string(task.EmptySum)+`"}]}`)
		var isMarked atomic.Bool
		mark := func(*http.Request) apitype.JobView {
			isMarked.Store(true)
			return *theirs
		}
		b.api.Reply(apitype.MarkDelivered, mark)
		b.api.Reply(apitype.MarkFetched, mark)
		if b.expect(exit.Done, "get", ref); isMarked.Load() != wantsMark {
			t.Errorf("get %s marks the results: %t, want %t", ref, isMarked.Load(), wantsMark)
		}
	}
}
