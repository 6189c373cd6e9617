package view

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// threeItems is a ledger with the job j1. Its first task has succeeded, the second runs, and the third waits.
type threeItems struct {
	*View
	t *testing.T
}

func threeItemsSpec(change func(*task.StageSpec)) []byte {
	st := task.StageSpec{Name: "main", Shards: 3, Items: []string{"a", "b", "c"}, When: task.WhenSuccess, Run: "x", Timeout: 5 * task.Second,
		Lease: task.DefaultLease(task.DefaultTTL), Retry: task.DefaultRetry()}
	change(&st)
	data, _ := json.Marshal(task.Spec{Name: "j", Queue: "default", Retain: task.Day, Deadline: task.Hour, Stages: []task.StageSpec{st}})
	return data
}

func newThreeItems(t *testing.T) threeItems {
	v := threeItems{&View{State: fsm.New()}, t}
	v.apply(0, &fsm.RegisterNode{Info: task.NodeInfo{ID: "a", Name: "a", Slots: 2, Level: fsm.Level}, Incarnation: 1})
	v.apply(0, &fsm.SubmitJob{RequestID: "r", Job: "j1", Spec: threeItemsSpec(func(*task.StageSpec) {}), Digest: []byte("d")})
	fences := v.apply(0, &fsm.Grant{Node: "a", Incarnation: 1, Job: "j1", Shards: []int{0, 1}}).Fences
	v.apply(0, &fsm.Report{Node: "a", Ended: []task.Report{{Job: "j1", Fence: fences[0], Outcome: task.Outcome{End: task.EndExited}}}})
	return v
}

func (v threeItems) apply(elapsed task.Millis, c fsm.Command) fsm.Result {
	v.t.Helper()
	results, _ := v.ApplyEntry(v.Index+1, &fsm.Entry{Elapsed: elapsed, Commands: []fsm.Command{c}})
	if results[0].Err != nil {
		v.t.Fatal(results[0].Err)
	}
	return results[0]
}

func (v threeItems) preview(c *fsm.RetryJob) apitype.RetryPreview {
	v.t.Helper()
	preview, problem := v.RetryPreview(v.Jobs.Get("j1"), c)
	if problem != nil {
		v.t.Fatal(problem)
	}
	return preview
}

func (v threeItems) previewUpdate(change func(*task.StageSpec)) apitype.RetryPreview {
	return v.preview(&fsm.RetryJob{Job: "j1", Spec: threeItemsSpec(change), Digest: []byte("new")})
}

func (v threeItems) wantEffects(change func(*task.StageSpec), parts ...string) {
	v.t.Helper()
	preview := v.previewUpdate(change)
	if len(preview.Effects) != len(parts) || len(preview.Notes) > 0 { // a note would make retry ask
		v.t.Fatalf("the preview is %+v, want the effects %q", preview, parts)
	}
	for i, part := range parts {
		if !strings.Contains(preview.Effects[i], part) {
			v.t.Errorf("%q lacks %q", preview.Effects[i], part)
		}
	}
}

func TestThePreviewOfAnUpdateClaimsOnlyWhatIsTrue(t *testing.T) {
	v := newThreeItems(t)
	timeout := func(limit task.Millis) func(*task.StageSpec) { return func(st *task.StageSpec) { st.Timeout = limit } }
	v.wantEffects(timeout(task.Minute), "(main/1) gets a timeout of 1m")
	v.wantEffects(timeout(task.Second), "does not reach what runs now: main/1")
	v.wantEffects(timeout(0), "no timeout", "deadline comes first")
	v.wantEffects(func(st *task.StageSpec) { st.Success.Count = 2 }, "needs 2 of 3, and has 1")

	corrected := v.previewUpdate(func(st *task.StageSpec) { st.Timeout, st.Run = task.Minute, "y" })
	if corrected.Lengthened != 0 || len(corrected.NotLengthened) != 1 || corrected.NotLengthened[0].Shards != "1" {
		t.Errorf("with another script: %+v", corrected)
	}

	v.apply(6*task.Second, &fsm.SetOnline{Node: "a"})
	v.wantEffects(timeout(task.Minute), "gets a timeout", "does not answer", "may have passed")
}

func TestTasksThatRunAgainAreNamedByTheirItems(t *testing.T) {
	v := newThreeItems(t)
	rerun := &fsm.RetryJob{Job: "j1", Stage: "main", Shards: []task.Range{{First: 0, Last: 2}}, All: true}
	first := &apitype.TaskGroup{Stage: "main", Shards: "0", Count: 1, Items: []string{"a"}, ItemCount: 1}
	others := &apitype.TaskGroup{Stage: "main", Shards: "1-2", Count: 2, Items: []string{"b", "c"}, ItemCount: 2}
	if preview := v.preview(rerun); !reflect.DeepEqual(preview.Discarded, first) || !reflect.DeepEqual(preview.Unfinished, others) {
		t.Errorf("discarded %+v, unfinished %+v", preview.Discarded, preview.Unfinished)
	}
	v.apply(0, rerun)
	out := apitype.JobView{Stages: make([]apitype.StageView, 1)}
	addReruns(&out, v.Jobs.Get("j1"))
	if got := out.Stages[0].Rerun; !reflect.DeepEqual(got, first) {
		t.Errorf("the job names %+v", got)
	}
}
