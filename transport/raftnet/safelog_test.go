package raftnet

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

// Whole clusters meet failed writes and deletions in node/raft/consensus/failedwrites_test.go.

func TestDiscardedEntriesAreHiddenBeforeTheirDeletion(t *testing.T) {
	store := raft.NewInmemStore()
	if err := store.StoreLogs([]*raft.Log{{Index: 1}, {Index: 2}, {Index: 3}, {Index: 4}}); err != nil {
		t.Fatal(err)
	}
	log := &safeLog{LogStore: store}
	log.discardUpTo(2)
	log.unconfirmedFrom.Store(4)
	for index, wantsHidden := range map[uint64]bool{1: true, 2: true, 3: false, 4: true} {
		err := log.GetLog(index, &raft.Log{})
		if errors.Is(err, raft.ErrLogNotFound) != wantsHidden {
			t.Errorf("reading entry %d gives %v, want hidden %v", index, err, wantsHidden)
		}
	}
}
