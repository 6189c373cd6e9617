package fsm

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestSkippedShardHandsOnTheOutputsOfItsKey(t *testing.T) {
	rows := func(items ...string) task.StageSpec {
		st := stage("try", len(items))
		st.Items, st.ShardKey = items, "${LANJOBS_ITEM}"
		return st
	}
	l := newLedger(t)
	l.ok(0, node("a", 1), submit("j1", rows("x", "y")))
	l.finish("j1", 0, 0, task.KV{Name: "row", Value: "x"})
	l.finish("j1", 0, 1, task.KV{Name: "row", Value: "y"})
	l.ok(0, submit("j2", rows("y", "z")))
	l.finish("j2", 0, 1, task.KV{Name: "row", Value: "z"})
	outputs := l.s.Jobs.OutputsOf(l.s.Jobs.Get("j2"), 0)
	for shard, want := range []string{"y", "z"} {
		if got, p := outputs.Of(shard); p != nil || len(got) != 1 || got[0].Value != want {
			t.Errorf("shard %d has %v, %v", shard, got, p)
		}
	}
	l.idle(6 * task.Day)
	l.ok(0, &CollectJobs{Jobs: []task.JobID{"j1"}})
	if _, p := l.s.Jobs.OutputsOf(l.s.Jobs.Get("j2"), 0).Of(0); p == nil || !strings.Contains(p.Detail, "j1") {
		t.Errorf("without the earlier job: %v", p)
	}
}

func TestWritingAKeyChangesNoEarlierSnapshot(t *testing.T) {
	l, ref := newLedger(t), task.ShardRef{Job: "j1"}
	l.ok(0, node("a", 1), submit("j1", stage("main", 1)))
	fence := l.one("j1", 0, 0)
	for _, key := range []string{"d", "d", "c", "b", "a"} {
		snapshot, digest := l.s.Snapshot(), l.s.Digest()
		l.ok(0, &PutState{Ref: ref, Fence: fence, Key: key})
		if snapshot.s.Digest() != digest {
			t.Fatalf("the write of %s changed the snapshot", key)
		}
	}
}
