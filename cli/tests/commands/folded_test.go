package commands

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestFoldedListCountsWhatItLeavesOut(t *testing.T) {
	b := newFakeMachine(t)
	b.w.Screen.OutTTY = true
	for _, name := range []string{"one", "two", "three"} { // more than a page
		b.api.jobs = append(b.api.jobs, &fakeJob{view: apitype.JobView{Name: name, State: task.JobSucceeded}})
	}
	var list apitype.FoldList
	b.api.Reply(apitype.ListFolds, func(*http.Request) apitype.FoldList { return list })

	list.Items = []apitype.JobView{{ID: "j2", Name: "conv", State: task.JobSucceeded}, {ID: "j1", Name: "conv", State: task.JobFailed}}
	list.Folds = []apitype.Fold{{Job: "j2", Earlier: apitype.Omitted{Jobs: 9, Repaired: 1}, Similar: apitype.Omitted{Jobs: 100, Failed: 2}}}
	b.expect(0, "ls")
	text := strings.Join(strings.Fields(b.out.String()), " ")
	b.wants("stdout", text, "110 more jobs")
	b.wants("stdout", text, "4 with failed tasks")

	// Where no job repeats, the list stays whole.
	list.Items = list.Items[:1]
	list.Folds = []apitype.Fold{{Job: "j2"}}
	list.Next = "1-j2"
	b.expect(0, "ls")
	b.wants("stdout", b.out.String(), "three")
}

func TestAScriptWithATerminalGetsEveryRow(t *testing.T) {
	b := newFakeMachine(t)
	b.w.Screen.OutTTY = true
	for _, name := range []string{"one", "two", "rare"} { // more than a page
		b.api.jobs = append(b.api.jobs, &fakeJob{view: apitype.JobView{Name: name, State: task.JobFailed}})
	}
	b.api.Reply(apitype.ListFolds, func(*http.Request) (list apitype.FoldList) {
		list.Items = []apitype.JobView{{ID: "j2", Name: "conv", State: task.JobSucceeded}}
		list.Folds = []apitype.Fold{{Job: "j2", Earlier: apitype.Omitted{Jobs: 105, Failed: 1}}}
		return list
	})
	b.api.Reply(apitype.ListDead, func(r *http.Request) (list apitype.List[apitype.DeadGroup]) {
		list.Items = slices.Repeat([]apitype.DeadGroup{{Name: "conv"}}, 100)
		if !r.URL.Query().Has("limit") {
			list.Items = append(list.Items, apitype.DeadGroup{Name: "rare"})
		}
		return list
	})
	for _, line := range []string{"ls", "ls --dead"} {
		for _, isScripted := range []bool{false, true} {
			b.w.Screen.Scripted = isScripted
			b.expect(0, strings.Fields(line)...)
			if strings.Contains(b.out.String(), "rare") != isScripted {
				t.Errorf("%s, in a script: %t\n%s", line, isScripted, b.out)
			}
		}
	}
}

func TestDeadListOffersNoRetryThatWouldBeRefused(t *testing.T) {
	b := newFakeMachine(t)
	b.api.Reply(apitype.ListDead, func(*http.Request) (list apitype.List[apitype.DeadGroup]) {
		list.Items = []apitype.DeadGroup{{Name: "exec", Job: "j1", Count: 1, Retry: "lanjobs retry j1", NoRetry: true}}
		return list
	})
	if b.expect(0, "ls", "--dead"); strings.Contains(b.out.String(), "retry") {
		t.Errorf("got %s, want no retry", b.out)
	}
}

func TestRunWithABreakShowsNoLength(t *testing.T) {
	b := newFakeMachine(t)
	started := time.Date(2026, 1, 3, 0, 0, 0, 0, time.UTC)
	b.api.Reply(apitype.GetSchedule.At("nightly"), func(*http.Request) apitype.ScheduleView {
		return apitype.ScheduleView{Name: "nightly", Runs: []apitype.RunView{{ID: "j1", Started: &started, Ended: new(started.Add(412 * time.Second)), HadBreak: true}}}
	})
	if b.expect(0, "schedule", "show", "nightly"); strings.Contains(b.out.String(), "6m52s") {
		t.Errorf("got %s, want no length", b.out)
	}
}
