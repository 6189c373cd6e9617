package transfer

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// A change of a source makes the results outdated. So a file that the command writes is no source, even if it was sent.
func TestSourcesOfACommandAreTheSentFilesThatItOnlyReads(t *testing.T) {
	spec := &task.Spec{
		Files: []task.File{{Name: "fit.py"}, {Name: "data.csv"}, {Name: "model.bin"}, {Name: "fit.log"}},
		Stages: []task.StageSpec{{
			Command: []string{"python3", "fit.py", "--fast", "./data.csv", "elsewhere.csv", "model.bin", "fit.log"},
			Results: []string{"*.bin"},
			Reports: []string{"fit.log"},
		}},
	}
	if got := CommonSources(spec); !slices.Equal(got, []string{"data.csv"}) {
		t.Errorf("the sources are %q, want only data.csv", got)
	}
}

func TestChangedInputsGetOneLineDespiteQuiet(t *testing.T) {
	h := newHome(t)
	var said strings.Builder
	h.call.Screen.Stderr = &said
	h.content = "result"
	st := task.StageSpec{Name: "main", Results: []string{"*.out"}, Items: []string{"a", "b"}}
	var results apitype.List[apitype.ResultView]
	for shard, item := range st.Items {
		h.put(item, "1")
		st.ItemFiles = append(st.ItemFiles, task.File{Name: item, Size: 1})
		v := resultOf(item+".out", h.content)
		v.Shard = shard
		results.Items = append(results.Items, v)
	}
	h.api.Reply(apitype.GetJob, func(*http.Request) apitype.JobView { return apitype.JobView{} })
	h.api.Reply(apitype.ListResults, func(*http.Request) apitype.List[apitype.ResultView] { return results })
	r := &Results{Call: h.call, Job: "j1", Into: h.into}
	r.Sources = WatchSources(h.call, &task.Spec{Dir: h.into, Stages: []task.StageSpec{st}}, h.into)
	h.put("a", "22")
	h.put("b", "22")
	if err := r.Finish(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := said.String(); !strings.Contains(got, "a, b changed") || strings.Count(got, "\n") != 1 {
		t.Errorf("it has said %q", got)
	}
}
