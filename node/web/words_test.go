package web

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestPagesHaveNoInternalWords(t *testing.T) {
	h := site(&fakeAPI{role: "operator"})
	for path, wanted := range map[string][]string{
		"/jobs/jtask":        {"team=video", "bob@pc,", "2 tasks timed out", "done.mov was measured at 900 MiB"},
		"/jobs/jtask/main/0": {"part 2 (frames 481-720)</h1>"},
		"/jobs/jtask/main/3": {"because bob@pc has cancelled it"},
		"/jobs/jtask/main/8": {"killed by signal 11 (segmentation fault) on nas"},
	} {
		_, page := visitPage(t, h, path)
		mustContain(t, page, wanted...)
		for _, word := range []string{"lanjobs/output", "c49df5fc0629", "720),240"} {
			if strings.Contains(page, word) {
				t.Errorf("%s has %q", path, word)
			}
		}
	}
	if got := person(taskOwner + " (schedule)"); got != "bob@pc (schedule)" {
		t.Errorf("the owner of a scheduled task is %q", got)
	}
}

func TestAnUpdateIsNotCalledARetry(t *testing.T) {
	for reason, want := range map[string]string{
		"1 shards": "Work runs again: 1 task",
		"0 shards, updated to the spec feb8e7646fdb": "The job was updated",
		"2 shards, updated to the spec feb8e7646fdb": "The job was updated, and work runs again: 2 tasks",
	} {
		if got := say(namedEvent{Kind: task.EventJobRetry, Reason: reason}); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestOverviewNamesOwners(t *testing.T) {
	_, page := visitPage(t, site(rewriting(`"priority":`, `"submitted_for": "`+taskOwner+`", "priority":`)), "/")
	mustContain(t, page, `<small class="below">bob@pc</small>`, " · bob@pc</small>")
}
