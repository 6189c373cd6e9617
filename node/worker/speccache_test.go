package worker

import (
	"context"
	"testing"

	"lanjobs/task"
)

// Two jobs have one spec, and the first is updated between an assignment and the fetch of its spec.
func TestUpdatedSpecIsNotCachedUnderTheOldDigest(t *testing.T) {
	var cache specCache
	fetch := func(_ context.Context, job task.JobID) (specEntry, error) {
		digest := map[task.JobID]string{"j1": "new", "j2": "old"}[job]
		return specEntry{key: digest, spec: &task.Spec{Name: digest}}, nil
	}
	for _, c := range [][2]string{{"j1", "new"}, {"j2", "old"}} {
		if spec, err := cache.get(t.Context(), &task.Assignment{Job: task.JobID(c[0]), SpecDigest: "old"}, fetch); err != nil || spec.Name != c[1] {
			t.Errorf("%s got %+v, %v", c[0], spec, err)
		}
	}
}

func TestTheRunnerGetsNoOldDefaults(t *testing.T) {
	spec, err := decodeSpec(`{"name":"old","stages":[{"name":"main","run":"x","image":"alpine","workdir":"/w"}]}`)
	if err != nil {
		t.Fatal(err)
	}
	if st := spec.Stages[0]; !st.Strict || len(st.ImageArgs) != 1 {
		t.Errorf("got the stage %+v, want it strict and with a writable container", st)
	}
}
