package recovery

import (
	"errors"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/transport"
)

func mustApply(t *testing.T, s *fsm.State, commands ...fsm.Command) fsm.Result {
	t.Helper()
	results, _ := s.ApplyEntry(s.Index+1, &fsm.Entry{Commands: commands})
	for i, r := range results {
		if r.Err != nil {
			t.Fatalf("%T: %v", commands[i], r.Err)
		}
	}
	return results[0]
}

func submitOf(id task.JobID, text string, files ...task.File) *fsm.SubmitJob {
	spec, _ := jobfile.Load("job.yaml", []byte(text), jobfile.Options{})
	spec.Files = files
	data, _ := spec.CanonicalJSON()
	sum := spec.Sum()
	c := fsm.NewSubmitJob(spec, data, sum[:])
	c.Job = id
	return &c
}

func registration(id task.NodeID, mayVote bool) *fsm.RegisterNode {
	return &fsm.RegisterNode{Info: task.NodeInfo{ID: id, Name: string(id), Slots: 1, Level: fsm.Level, Voter: mayVote}, Incarnation: 1}
}

func TestOnlyCopiesAreNamed(t *testing.T) {
	s, next := fsm.New(), fsm.New()
	expectIn := func(err error, names ...string) {
		t.Helper()
		if errors.Is(err, task.ErrConflict) != (len(names) > 0) {
			t.Fatalf("got %v, want a refusal for %q", err, names)
		}
		for _, name := range names {
			if !strings.Contains(err.Error(), name) {
				t.Errorf("%q lacks %q", err, name)
			}
		}
	}
	expect := func(next *fsm.State, names ...string) {
		t.Helper()
		expectIn(checkReplacing(s, next), names...)
	}
	mustApply(t, s, registration("a", true), registration("worker", false))
	expect(next)

	nightly := submitOf("j1", "name: nightly\nschedule: {every: 1h, paused: true}\nrun: date\n")
	mustApply(t, s, nightly)
	expect(next, "Schedules: nightly")
	mustApply(t, next, nightly)
	expect(next)

	train := submitOf("j2", "name: train\nresults: [model]\nrun: date\n")
	mustApply(t, s, train)
	expect(next, "Unfinished jobs: train (j2)")
	mustApply(t, next, train)
	expect(next)

	fence := mustApply(t, s, &fsm.Grant{Node: "a", Incarnation: 1, Job: "j2", Shards: []int{0}}).Fences[0]
	model := task.File{Name: "model", Mode: 0o644, Size: 1, Sum: task.Sum(strings.Repeat("a", 64))}
	mustApply(t, s, &fsm.PutResults{Ref: task.ShardRef{Job: "j2"}, Fence: fence, Files: []task.File{model}, Final: true},
		&fsm.Report{Node: "a", Ended: []task.Report{{Job: "j2", Fence: fence, Outcome: task.Outcome{End: task.EndExited}}}})
	expect(next, "fetched: train (j2)")
	expect(s)

	type replies = map[task.NodeID]*transport.HaveReply
	stored := unfetchedSums(s)
	mustApply(t, s, registration("b", true))
	expectIn(checkAnswers(s, "a", stored, replies{"b": {Sums: stored}}))
	expectIn(checkAnswers(s, "a", stored, replies{"b": {}, "worker": {Sums: stored}}))
	expectIn(checkAnswers(s, "a", nil, replies{"b": {}}))
	expectIn(checkAnswers(s, "a", stored, replies{"b": {}}), "fetched: train (j2)")
	expectIn(checkAnswers(s, "a", stored, replies{"worker": {Sums: stored}}), "Schedules: nightly", "fetched: train (j2)")
	if got := restoreView(&transport.BackupHead{}, s).Unfetched; len(got) != 1 || got[0] != "train (j2)" {
		t.Errorf("a backup lacks the results of %q, want those of train", got)
	}

	mustApply(t, s, &fsm.SetJob{Job: "j2", Action: fsm.JobFetched})
	expect(next)

	expectIn(CheckOnlyCopies(s, "a", []task.NodeID{"a", "b"}))
	expectIn(CheckOnlyCopies(s, "a", []task.NodeID{"a", "worker"}), "Schedules: nightly")
}
