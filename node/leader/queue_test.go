package leader

import (
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
)

// Even when the queue is full, a renewal goes into the next entry, right after a new leader's initial commands. Other commands do not starve.
func TestLeaseRenewalsAreCommittedFirst(t *testing.T) {
	q := &queue{}
	large := strings.Repeat("x", maxEntryBytes/2)
	fill := func(r *request) {
		for n := 1; q.add(r); n++ {
			if n > maxQueue {
				t.Fatalf("the queue takes more than %d commands of one kind", maxQueue)
			}
		}
	}
	fill(&request{cmd: &fsm.RemoveToken{ID: large}})
	renewal := &request{cmd: &fsm.Renew{Node: "b", Fences: []task.Fence{1}}}
	if !q.add(renewal) {
		t.Fatal("a renewal was refused because other commands wait")
	}
	opening := &request{cmd: &fsm.Elected{Node: "a", Term: 7}}
	q.begin([]*request{opening})
	got := q.take()
	if len(got) < 3 || got[0] != opening || got[1] != renewal {
		t.Fatalf("the next entry has %d commands and does not begin with the new term and the renewal", len(got))
	}
	fill(renewal)
	others := len(q.others)
	q.take()
	if len(q.others) == others {
		t.Error("renewals keep everything else from being written")
	}
	if left := len(q.first) + len(q.others); len(q.drain()) != left || len(q.take()) != 0 {
		t.Error("drain leaves something")
	}
}
