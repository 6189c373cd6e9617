package transfer

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// fetch copies the results of a job that has succeeded. All files have the content "x".
func (h *home) fetch(r *Results, st task.StageSpec, results []apitype.ResultView) error {
	st.Name = "main"
	spec := &task.Spec{Dir: h.into, Stages: []task.StageSpec{st}}
	h.content = "x"
	h.api.Reply(apitype.GetJob, func(*http.Request) apitype.JobView { return apitype.JobView{State: task.JobSucceeded} })
	h.api.Reply(apitype.ListResults, func(*http.Request) apitype.List[apitype.ResultView] {
		return apitype.List[apitype.ResultView]{Items: results}
	})
	r.Call, r.Job, r.Into, r.History, r.Sources = h.call, cmp.Or(r.Job, "j1"), h.into, h.history(), WatchSources(h.call, spec, h.into)
	return r.Finish(h.t.Context())
}

func TestOnlyTheWholeFolderOfOneTaskLosesItsObsoleteFiles(t *testing.T) {
	for name, c := range map[string]struct {
		pattern                  string
		items                    []string
		lacksForce, isStep       bool
		stopped, edit            string
		isCut, keepsNone, leaves bool
	}{
		"one task":                    {leaves: true},
		"the folder of an item":       {pattern: "${LANJOBS_ITEM_STEM}", items: []string{"a.zip"}, leaves: true},
		"keep-replaced 0":             {keepsNone: true, leaves: true},
		"a final slash":               {pattern: "a/"},
		"a wildcard":                  {pattern: "a/*"},
		"a folder of all items":       {items: []string{"1"}},
		"the folder above an item":    {pattern: "${LANJOBS_ITEM_DIR}", items: []string{"a/b.zip"}},
		"the result of another item":  {pattern: "${LANJOBS_ITEM}", items: []string{"a", "a/old"}},
		"no force":                    {lacksForce: true},
		"a step that was not sent it": {isStep: true},
		"a stopped task":              {stopped: "drain"},
		"an edited file":              {edit: "mine"},
		"a file has not arrived":      {isCut: true},
	} {
		h := newHome(t)
		st := task.StageSpec{Shards: max(len(c.items), 1), Items: c.items, Results: []string{cmp.Or(c.pattern, "a")}}
		h.must(h.fetch(&Results{}, st, madeFiles("a/old/pack")))
		h.put("a/notes", "x")
		h.put("a/old/pack", cmp.Or(c.edit, "x"))

		r := &Results{Job: "j2", Force: !c.lacksForce}
		if c.isStep {
			r.Step = &BuildStep{spec: &task.Spec{}}
		}
		if c.keepsNone {
			r.Expiry = &Expiry{}
		}
		results := madeFiles("a/new", "a/last")
		results[0].Stopped = c.stopped
		if c.isCut {
			results[1].Name = "a/notes/last"
		}
		if err := h.fetch(r, st, results); (err != nil) != c.isCut {
			t.Errorf("%s: got the error %v, want one: %t", name, err, c.isCut)
		}
		if hasLeft := h.read("a/old/pack") == ""; hasLeft != c.leaves || h.read("a/notes") != "x" {
			t.Errorf("%s: the old result has left: %t, want %t; the user's file has %q", name, hasLeft, c.leaves, h.read("a/notes"))
		}
		if isKept := slices.Equal(h.kept(), []string{"x"}); isKept != (c.leaves && !c.keepsNone) {
			t.Errorf("%s: %q are kept", name, h.kept())
		}
	}
}

func TestResultFolderNeverPassesAsAMixOfTwoAttempts(t *testing.T) {
	st := task.StageSpec{Shards: 1, Results: []string{"a"}}
	for _, isSameCommand := range []bool{false, true} {
		h, r := newHome(t), &Results{}
		h.must(h.fetch(r, st, madeFiles("a/old")))
		if !isSameCommand {
			err := h.fetch(&Results{}, st, madeFiles("a/new"))
			if err == nil || !strings.Contains(task.Explain(err).Hint, "get j1 --force") || h.read("a/old") != "x" {
				t.Fatalf("got the error %v, and %q in a/old; want the hint --force, and the file unchanged", err, h.read("a/old"))
			}
			r = &Results{Force: true}
		}
		h.must(h.fetch(r, st, madeFiles("a/new")))
		if h.read("a/old") != "" || len(h.kept()) != 1 {
			t.Errorf("same command: %t: a/old has %q, and %q are kept; want it moved aside", isSameCommand, h.read("a/old"), h.kept())
		}
	}
}

func TestWorkInPlaceSaysOnceThatItKeepsOriginalsUntilTheUserKeepsNone(t *testing.T) {
	for keepFor, wantsCopies := range map[*time.Duration]int{nil: 2, new(time.Duration(0)): 0} {
		h := newHome(t) // it is quiet
		var said strings.Builder
		h.call.Screen.Stderr = &said
		for _, name := range []string{"a", "b"} {
			h.put(name, "original")
			h.must(h.run(job{writes: "small", force: true, item: name, name: name, keepFor: keepFor}))
		}
		notes := strings.Count(said.String(), "--keep-replaced")
		if copies := len(h.kept()); copies != wantsCopies || notes != min(wantsCopies, 1) {
			t.Errorf("kept %d files and said %q, want %d files, and one note if there are any", copies, &said, wantsCopies)
		}
	}
}
