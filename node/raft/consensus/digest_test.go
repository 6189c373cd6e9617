package consensus

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// replicas are members without Raft; the test applies entries to their ledgers.
type replicas map[task.NodeID]*Digests

func (r replicas) Call(ctx context.Context, to task.NodeID, _ transport.Method, request, reply any) error {
	body, err := transport.Encode(request)
	if err != nil {
		return err
	}
	out, err := transport.Answer(ctx, r[to], "a", body, (*Digests).Answer)
	if err != nil || reply == nil {
		return err
	}
	if body, err = transport.Encode(out); err != nil {
		return err
	}
	return transport.Decode(body, reply)
}

func testLedger() *Ledger {
	return NewLedger(LedgerConfig{Clock: memnet.NewClock(), Log: silent, Events: func([]task.Event) {}})
}

// The leader finds the member whose state differs after the same entries, and tells it.
func TestDivergedLedgerIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		said := map[task.NodeID]string{}
		all := replicas{}
		clock := memnet.NewClock()
		for _, id := range []task.NodeID{"a", "b", "c"} {
			all[id] = &Digests{Ledger: testLedger(), Clock: clock, Caller: all, Log: slog.New(slog.NewTextHandler(&log, nil)),
				Diverged: func(index uint64, differs bool) { said[id] = fmt.Sprint(index, differs) }}
		}
		index := uint64(0)
		apply := func(c fsm.Command, to ...task.NodeID) {
			index++
			for _, id := range to {
				all[id].Ledger.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: (&fsm.Entry{Elapsed: 1, Commands: []fsm.Command{c}}).Encode()})
			}
		}
		compare := func() bool {
			done := make(chan bool)
			go func() { done <- all["a"].compare(t.Context(), []task.NodeID{"b", "c"}, 2) }()
			synctest.Wait()
			for range 3 {
				apply(&fsm.Elected{Node: "a", Term: index}, "a", "b", "c")
			}
			return <-done
		}
		apply(&fsm.InitCluster{ID: "c1", Name: "home"}, "a", "b", "c")
		if !compare() || said["b"] != "3 false" || said["c"] != "3 false" || log.Len() > 0 {
			t.Fatalf("equal states: %v\n%s", said, log.String())
		}
		// Member c gets a corrupted version of the entry.
		apply(&fsm.CreateToken{ID: "t", Hash: []byte("h"), TTL: 1000, Uses: 1}, "a", "b")
		all["c"].Ledger.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: (&fsm.Entry{Elapsed: 1, Commands: []fsm.Command{&fsm.CreateToken{ID: "t", Hash: []byte("i"), TTL: 1000, Uses: 1}}}).Encode()})
		at := index + 2
		if !compare() || said["b"] != fmt.Sprint(at, false) || said["c"] != fmt.Sprint(at, true) || strings.Count(log.String(), "differs from this leader's") != 1 {
			t.Fatalf("c differs: %v\n%s", said, log.String())
		}
		if d := all["a"].Differs(); d["b"] || !d["c"] {
			t.Errorf("the leader remembers %v", d)
		}
		// If the requested log entry never comes, the comparison gives up instead of hanging.
		done := make(chan bool)
		go func() { done <- all["a"].compare(t.Context(), []task.NodeID{"b", "c"}, 2) }()
		if <-done {
			t.Error("a digest of an entry that never came")
		}
	})
}

// A copy of the state that nobody needs any more must not stay in memory.
func TestAbandonedDigestFreesItsSnapshot(t *testing.T) {
	d := &Digests{Ledger: testLedger(), Clock: memnet.NewClock(), Log: silent}
	entry := func(index uint64) {
		d.Ledger.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: (&fsm.Entry{Elapsed: 1}).Encode()})
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	for i, ask := range []func(){
		func() { d.Ledger.digest.want(2); d.await(over, 2) },
		func() { _, _ = d.Answer(t.Context(), "b", &transport.DigestRequest{Index: 1}) }, // the request arrives after its entry was applied
	} {
		ask()
		entry(uint64(2 + i))
		if d.Ledger.digest.snapshot != nil {
			t.Errorf("case %d: a snapshot is kept for nobody", i)
		}
	}
}
