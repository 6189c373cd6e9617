package await

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

func TestLastMessageBeginsAtAnUnindentedLine(t *testing.T) {
	for output, want := range map[string][]string{
		"": nil,
		"Traceback:\n  File x\nKeyError: 'a'\n\n":         {"KeyError: 'a'"},
		"start\nTypeError: no\n  at a\n  at b\n  at c\n":  {"TypeError: no", "at a", "at b"},
		"lanjobs: x was kept.\n    To fix: lanjobs get\n": {"lanjobs: x was kept.", "To fix: lanjobs get"},
		"  1 a\n  2 b\n  3 total\n":                       {"3 total"},
	} {
		if got := task.Map(LastMessage(output), paste.Plain); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", output, got, want)
		}
	}
}

func TestMachinesOfAllGroupsAreNamedOnce(t *testing.T) {
	got := Machines(apitype.DeadGroup{Node: "pc", Nodes: []string{"nas", "pc"}}, apitype.DeadGroup{Nodes: []string{"mini", "nas"}})
	if got != "mini, nas, pc" {
		t.Errorf("got %q", got)
	}
	if got := Machines(apitype.DeadGroup{Node: "pc"}); got != "" {
		t.Errorf("the example of an old node is taken for the only machine: %q", got)
	}
}

func TestOnlyAFailedJobFileCanBeCorrected(t *testing.T) {
	failed := apitype.JobView{ID: "j1", Name: "score", State: task.JobFailed, Shards: apitype.Counts{Failed: 1}, FromJobFile: true}
	if step := Correction(&failed); !strings.Contains(step.Command, "--update") {
		t.Errorf("a failed job file: %q", step)
	}
	for name, change := range map[string]func(*apitype.JobView){
		"a typed line":     func(j *apitype.JobView) { j.FromJobFile = false },
		"a recipe":         func(j *apitype.JobView) { j.Video = &apitype.VideoView{} },
		"a cancelled job":  func(j *apitype.JobView) { j.State = task.JobCancelled },
		"nothing to retry": func(j *apitype.JobView) { j.Shards.Failed = 0 },
	} {
		j := failed
		change(&j)
		if step := Correction(&j); step.Command != "" {
			t.Errorf("%s: %q", name, step)
		}
	}
}
