package fsm

import (
	"testing"

	"lanjobs/task"
)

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
