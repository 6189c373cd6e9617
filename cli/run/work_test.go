package run

import (
	"testing"

	"lanjobs/cli/folder"
	"lanjobs/task"
)

// Records store both digests. If one of them changed, an upgrade would make all results of all users again.
func TestDigestsOfALineAreFrozen(t *testing.T) {
	spec := &task.Spec{Name: "sh", Params: []task.Param{{Name: "q", Value: "1"}}, Files: []task.File{{Name: "f", Data: []byte("x")}},
		Stages: []task.StageSpec{{Command: []string{"sh", "-c", "./f > out/${LANJOBS_ITEM_STEM}.txt"}, Results: []string{"out/*"}, Env: []task.KV{{Name: "A", Value: "b"}}}}}
	work, err := WorkOf(t.Context(), nil, spec)
	if got := work + " " + folder.Digest((&Series{Outline: spec}).Key()); got != "b1babe7d13c4daa0 c940b27660e45a51" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}
