package commands

import (
	"testing"

	"lanjobs/task"
)

func TestQuietHidesTheDoubtsOfAJob(t *testing.T) {
	b := newFakeMachine(t)
	j := b.api.add(task.Spec{Name: "tidy"})
	j.view.State = task.JobSucceeded
	j.view.Doubts = []string{"a.txt is gone"}
	b.notesOnlyIf(true, "lanjobs wait tidy", "a.txt is gone")
	b.notesOnlyIf(false, "lanjobs wait -q tidy", "a.txt is gone")
}
