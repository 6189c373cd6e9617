package transfer

import (
	"net/http"
	"testing"

	"lanjobs/cli/files/receipts"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func TestStoredJobsTellOurFilesWithoutAReceipt(t *testing.T) {
	h := newHome(t)
	spec := task.Spec{Stages: []task.StageSpec{{Name: "main", Command: []string{"make"}, Results: []string{"*"}}}}
	fetched, copied := resultOf("fetched", "1"), resultOf("copied", "2")
	fetched.DeliveredTo, copied.DeliveredTo = placeOf(h.into), placeOf(h.into+"2")
	h.api.Reply(apitype.ListJobs, func(*http.Request) (list apitype.JobList) {
		for range maxSearchedJobs {
			list.Items = append(list.Items, apitype.JobView{ID: "jsched", Name: "scheduled", HasResults: true})
		}
		list.Items = append(list.Items, apitype.JobView{ID: "jmake", Name: "make", HasResults: true})
		return list
	})
	h.api.Reply(apitype.ListResults, func(r *http.Request) (list apitype.List[apitype.ResultView]) {
		if r.PathValue("ref") == "jmake" {
			list.Items = []apitype.ResultView{fetched, copied, resultOf("edited", "3")}
		}
		return list
	})
	h.api.Reply(apitype.GetJob, func(*http.Request) apitype.JobView { return apitype.JobView{} })
	h.api.Reply(apitype.GetJobSpec, func(*http.Request) task.Spec { return spec })
	h.put("fetched", "1")
	h.put("copied", "2")
	h.put("edited", "4")
	history := h.history()
	find := func(name string) *Made { return history.Find(t.Context(), h.into, name, "") }
	made := find("fetched")
	if made == nil || !made.IsDeliveredHere || made.Work != WorkOf(&spec, SumInSpec) || made.ChangeOf(t.Context(), NewSourceFiles(nil)) != receipts.Unchanged {
		t.Errorf("the fetched file: %+v", made)
	}
	if made := find("copied"); made == nil || made.IsDeliveredHere {
		t.Errorf("the copy from another folder: %+v", made)
	}
	if made := find("edited"); made != nil {
		t.Errorf("the edited file: %+v", made)
	}
}

func TestWorkLeavesOutEarlierResultsButNoNamedInput(t *testing.T) {
	workOf := func(results string, files map[string]string) string {
		st := task.StageSpec{Command: []string{"tr", "table.txt"}, Results: []string{results}}
		for _, name := range []string{"a.txt", "lib.sh", "table.txt"} {
			if text, isSent := files[name]; isSent {
				st.Files = append(st.Files, task.File{Name: name, Size: 1, Sum: filestore.SumOfText(text)})
			}
		}
		return WorkOf(&task.Spec{Stages: []task.StageSpec{st}}, SumInSpec)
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
		h.api.Reply(apitype.ListJobs, func(*http.Request) apitype.JobList {
			return apitype.JobList{Items: []apitype.JobView{{ID: "j1", HasResults: true}}}
		})
		h.api.Reply(apitype.ListResults, func(*http.Request) apitype.List[apitype.ResultView] {
			return apitype.List[apitype.ResultView]{Items: []apitype.ResultView{v}}
		})
		h.api.Reply(apitype.GetJob, func(*http.Request) apitype.JobView { return apitype.JobView{} })
		h.api.Reply(apitype.GetJobSpec, func(*http.Request) task.Spec { return spec })
		r := &Results{Call: h.call, Job: "j1", Into: h.into, History: h.history(), Sources: WatchSources(h.call, &spec, h.into)}
		if err := r.copyAll(t.Context(), []apitype.ResultView{v}, map[string]bool{}); err != nil {
			t.Fatal(err)
		}
		for knownBy, own := range map[string]string{"its receipt": h.own, "its job": t.TempDir()} {
			h.own = own
			made := h.history().Find(t.Context(), h.into, "out", "")
			if made == nil || made.IsInDoubt != (stopped != "") {
				t.Errorf("stopped %q, known by %s: %+v", stopped, knownBy, made)
			}
		}
	}
}
