package transfer

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// finish fetches the results of a job that has succeeded, and returns what it says about earlier runs. All files have the content "x".
func (h *home) finish(spec task.Spec, results ...apitype.ResultView) string {
	h.call.Screen.Quiet = false
	return h.finishAs(task.JobSucceeded, spec, results...)
}

func (h *home) finishAs(state task.JobState, spec task.Spec, results ...apitype.ResultView) string {
	var said strings.Builder
	h.call.Screen.Stderr = &said
	h.content, spec.Dir = "x", h.into
	h.api.Reply(apitype.GetJob, func(*http.Request) apitype.JobView { return apitype.JobView{State: state} })
	h.api.Reply(apitype.ListResults, func(r *http.Request) (list apitype.List[apitype.ResultView]) {
		stage := r.URL.Query().Get("stage")
		if stage == "" {
			stage = spec.Stages[len(spec.Stages)-1].Name
		}
		list.Items = slices.DeleteFunc(slices.Clone(results), func(v apitype.ResultView) bool { return v.Stage != stage })
		return list
	})
	r := &Results{Call: h.call, Job: "j1", Into: h.into, History: h.history(), Sources: WatchSources(h.call, &spec, h.into)}
	h.must(r.Finish(h.t.Context()))
	_, about, _ := strings.Cut(strings.Join(strings.Fields(said.String()), " "), "an earlier run")
	return about
}

func madeFiles(names ...string) []apitype.ResultView {
	return task.Map(names, func(name string) apitype.ResultView { return resultOf(name, "x") })
}

func TestAnOldResultThatNoTaskHasMadeAgainIsNamed(t *testing.T) {
	h := newHome(t)
	first := task.StageSpec{Name: "main", Results: []string{"out/*", "model"}}
	h.finish(task.Spec{Stages: []task.StageSpec{first}}, madeFiles("model", "out/renewed", "out/stale")...)
	h.put("out/own", "x")

	sent := madeFiles("model", "out/own", "out/renewed", "out/stale")
	var results []apitype.ResultView
	for _, v := range sent {
		v.Untouched = v.Name != "out/renewed"
		results = append(results, v)
	}
	results = append(results, apitype.ResultView{Stage: "report", File: sent[2].File, Untouched: true})
	spec := task.Spec{
		Files:  task.Map(sent, func(v apitype.ResultView) task.File { return v.File }),
		Stages: []task.StageSpec{first, {Name: "report", FilesFrom: "main", Results: []string{"out/r*"}}},
	}
	said := h.finish(spec, results...)
	if !strings.Contains(said, "tasks: model, out/stale. ") {
		t.Errorf("it says %q", said)
	}

	h.call.Screen.Quiet = true
	for state, warns := range map[task.JobState]bool{task.JobSucceeded: false, task.JobPartial: true} {
		if said := h.finishAs(state, spec, results...); (said != "") != warns || strings.Contains(said, "model") {
			t.Errorf("with -q, a job that is %s says %q", state, said)
		}
	}
}

func TestAnOldResultWithItsExactNameGetsOnlyANote(t *testing.T) {
	h := newHome(t)
	spec := task.Spec{Stages: []task.StageSpec{{Name: "main", Results: []string{"tool"}}}}
	tool := resultOf("tool", "x")
	h.finish(spec, tool)
	spec.Files = []task.File{tool.File}
	tool.Untouched = true
	for _, state := range []task.JobState{task.JobSucceeded, task.JobPartial} {
		for _, isQuiet := range []bool{false, true} {
			h.call.Screen.Quiet = isQuiet
			if said := h.finishAs(state, spec, tool); strings.Contains(said, "tasks: tool. ") == isQuiet {
				t.Errorf("a job that is %s says %q; -q is %t", state, said, isQuiet)
			}
		}
	}
}

func TestAFileThatAnEarlierRunHasLeftInAResultFolderIsNamed(t *testing.T) {
	for name, c := range map[string]struct {
		pattern string
		items   []string
		isNamed bool
	}{
		"one task":               {pattern: "a/", isNamed: true},
		"the folder of an item":  {pattern: "${LANJOBS_ITEM_STEM}", items: []string{"a.zip"}, isNamed: true},
		"a folder of all items":  {pattern: "a/", items: []string{"1"}},
		"a file in such a place": {pattern: "${LANJOBS_ITEM}", items: []string{"a/1"}},
		"a wildcard":             {pattern: "a/*"},
	} {
		h := newHome(t)
		spec := task.Spec{Stages: []task.StageSpec{{Name: "main", Items: c.items, Results: []string{c.pattern}}}}
		h.must(h.fetch(&Results{Job: "j0"}, spec.Stages[0], madeFiles("a/1", "a/2")))
		h.put("a/own", "x")
		said := h.finish(spec, madeFiles("a/1")...)
		if c.isNamed && !strings.Contains(said, "job: a/2. ") || !c.isNamed && said != "" {
			t.Errorf("%s: it says %q", name, said)
		}
	}
}
