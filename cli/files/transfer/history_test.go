package transfer

import (
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestWorkLeavesOutEarlierResultsButNoNamedInput(t *testing.T) {
	workOf := func(results string, files map[string]string) string {
		st := task.StageSpec{Command: []string{"tr", "table.txt"}, Results: []string{results}}
		for _, name := range []string{"a.txt", "lib.sh", "table.txt"} {
			if text, isSent := files[name]; isSent {
				st.Files = append(st.Files, task.File{Name: name, Size: 1, Sum: filestore.SumOfText(text)})
			}
		}
		return WorkHash(&task.Spec{Stages: []task.StageSpec{st}}, SumInSpec)
	}
	first := workOf("*.txt", map[string]string{"lib.sh": "1", "table.txt": "1"})
	if workOf("${LANJOBS_ITEM_STEM}.txt", map[string]string{"a.txt": "1", "lib.sh": "1", "table.txt": "1"}) != first {
		t.Error("an earlier result, or another pattern, counts as other work")
	}
	for _, files := range []map[string]string{{"lib.sh": "2", "table.txt": "1"}, {"lib.sh": "1", "table.txt": "2"}} {
		if workOf("*.txt", files) == first {
			t.Errorf("%v counts as the same work", files)
		}
	}
}

func TestHistoryKnowsThatAResultWasInDoubt(t *testing.T) {
	for _, stopped := range []string{"drain", ""} {
		h := newHome(t)
		spec := task.Spec{Stages: []task.StageSpec{{Name: "main", Command: []string{"make"}, Results: []string{"out"}}}}
		v := resultOf("out", "cut")
		v.Stopped, h.content = stopped, "cut"
		r := &Results{Call: h.call, Job: "j1", Into: h.into, History: h.history(), Sources: WatchSources(h.call, &spec, h.into)}
		if err := r.copyAll(t.Context(), []apitype.ResultView{v}, map[string]bool{}); err != nil {
			t.Fatal(err)
		}
		made := h.history().Find(t.Context(), h.into, "out", "")
		if made == nil || made.IsInDoubt != (stopped != "") {
			t.Errorf("stopped %q: got %+v", stopped, made)
		}
	}
}
