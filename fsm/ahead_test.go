package fsm

import (
	"errors"
	"slices"
	"testing"

	"lanjobs/task"
)

func TestShardsHandedAheadAreLimitedAndComeBackUnused(t *testing.T) {
	s, a := New(), nodeAt("a", 1, Level)
	a.Info.Slots = 1
	apply := func(c Command) Result {
		results, _ := s.ApplyEntry(s.Index+1, &Entry{Commands: []Command{c}})
		if err := s.Check(); err != nil {
			t.Fatal(err)
		}
		return results[0]
	}
	apply(a)
	apply(submit("j1", stage("main", 100)))
	all := grant("j1", 0)
	for k := range 100 {
		all.Shards, all.Ahead = append(all.Shards, k), true
	}
	fences := slices.DeleteFunc(apply(all).Fences, func(f task.Fence) bool { return f == 0 })
	if len(fences) != 1+task.MaxAhead(1) {
		t.Fatalf("a machine with one slot got %d leases", len(fences))
	}
	apply(&Renew{Node: "a", Incarnation: 1, Fences: fences[:1]})
	apply(&GiveBack{Node: "b", Fences: fences})
	if s.Leases.Len() != len(fences) {
		t.Error("one machine has given back the leases of another")
	}
	for range 2 {
		apply(&GiveBack{Node: "a", Fences: fences})
	}
	if j := s.Jobs.Get("j1"); s.Leases.Len() > 0 || j.Grantable(0) != 100 || j.Shard(0, 1).Tries != 0 || j.Shard(0, 0).Tries != 1 || j.Shard(0, 0).Losses != 0 {
		t.Errorf("%d leases, %d ready shards, %+v, %+v", s.Leases.Len(), j.Grantable(0), j.Shard(0, 0), j.Shard(0, 1))
	}
	if r := apply(&Checkpoint{Ref: task.ShardRef{Job: "j1", Shard: 1}, Fence: fences[1], Seq: 1}); !errors.Is(r.Err, task.ErrStaleFence) {
		t.Errorf("a fence that was given back: %v", r.Err)
	}
	last := apply(grant("j1", 0, 1)).Fences
	apply(&CancelJob{Job: "j1"})
	if apply(&GiveBack{Node: "a", Fences: last}); s.Jobs.Get("j1").State != task.JobCancelled {
		t.Errorf("the cancelled job is %s", s.Jobs.Get("j1").State)
	}
}

// ahead adds a shard that was handed out ahead of time and given back.
func (w laterWork) ahead() {
	w.must(submit("jahead", stage("main", 2)))
	l := w.lease("jahead", 0)
	fences := w.apply(&Grant{Node: l.Node, Incarnation: w.s.Nodes.Get(l.Node).Incarnation, Job: "jahead", Shards: []int{1}, Ahead: true})[0].Fences
	w.must(&GiveBack{Node: l.Node, Fences: fences})
	w.end(l, task.Outcome{End: task.EndExited})
}
