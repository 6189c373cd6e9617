package api

import (
	"testing"

	"lanjobs/task"
)

// Workers cache a spec by its digest. With an equal one, a worker would take its own folder for that of another caller.
func TestJobsInTheFoldersOfDifferentCallersHaveDifferentDigests(t *testing.T) {
	digests := map[string]bool{}
	for _, caller := range []string{"", "mini", "nas"} {
		stage := task.StageSpec{Workdir: "/home/me", WorkdirIsCallers: caller != "", WorkdirMounts: []task.WorkdirMount{{Machine: caller}}}
		digests[string((&task.Spec{Stages: []task.StageSpec{stage}}).LedgerDigest())] = true
	}
	if len(digests) != 3 {
		t.Errorf("got %d different digests, want 3", len(digests))
	}
}
