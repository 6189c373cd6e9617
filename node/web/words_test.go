package web

import (
	"strings"
	"testing"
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

func TestOverviewNamesOwners(t *testing.T) {
	_, page := visitPage(t, site(rewriting(`"priority":`, `"submitted_for": "`+taskOwner+`", "priority":`)), "/")
	mustContain(t, page, `<small class="below">bob@pc</small>`, " · bob@pc</small>")
}
