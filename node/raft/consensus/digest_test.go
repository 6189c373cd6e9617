package consensus

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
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

// newReplicas returns the members a, b and so on, with one for each letter. Those with equal letters have equal states. a leads.
func newReplicas(states string) replicas {
	all, clock := replicas{}, memnet.NewClock()
	for i, state := range states {
		id := task.NodeID('a' + rune(i))
		all[id] = &Digests{Self: id, Ledger: testLedger(), Clock: clock, Caller: all, Log: silent}
		applyNext(all[id], &fsm.InitCluster{ID: "c1", Name: string(state)})
	}
	return all
}

func applyNext(d *Digests, commands ...fsm.Command) {
	d.Ledger.Apply(&raft.Log{Index: d.applied() + 1, Type: raft.LogCommand, Data: (&fsm.Entry{Elapsed: 1, Commands: commands}).Encode()})
}

// compare plays a comparison during which all members apply some entries, except those that are stuck.
func (r replicas) compare(ctx context.Context, entries int, stuck string) {
	var comparing sync.WaitGroup
	comparing.Go(func() { r["a"].compare(ctx, slices.Sorted(maps.Keys(r))[1:]) })
	for range entries {
		synctest.Wait()
		for id, d := range r {
			if !strings.Contains(stuck, string(id)) {
				applyNext(d)
			}
		}
	}
	comparing.Wait()
}

// blamedBy lists the copies that differ, according to a member.
func (r replicas) blamedBy(id task.NodeID) string {
	var lines []string
	for blamed, v := range r[id].Verdicts.All() {
		if v.Differs() {
			lines = append(lines, fmt.Sprintf("%s %s %v", blamed, v.State, v.Others))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, ", ")
}

func TestMajorityOfCopiesDecides(t *testing.T) {
	for name, c := range map[string]struct{ states, stuck, want string }{
		"one machine":                    {"x", "", ""},
		"equal states":                   {"xxx", "", ""},
		"a damaged follower":             {"xxy", "", "c outvoted [a b]"},
		"a damaged leader":               {"yxx", "", "a outvoted [b c]"},
		"two machines":                   {"xy", "", "a tied [b], b tied [a]"},
		"three states":                   {"xyz", "", "a tied [b c], b tied [a c], c tied [a b]"},
		"the third machine is stuck":     {"yxx", "c", "a tied [b], b tied [a]"},
		"a majority only of the answers": {"yyxxx", "de", "a tied [c], b tied [c], c tied [a b]"},
		"the entry never comes":          {"xxy", "abc", ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				all := newReplicas(c.states)
				all.compare(t.Context(), 3, c.stuck)
				for id := range all {
					hasAnswered := id == "a" || !strings.Contains(c.stuck, string(id))
					if got := all.blamedBy(id); hasAnswered && got != c.want {
						t.Errorf("%s says %q, want %q", id, got, c.want)
					}
				}
			})
		})
	}
}

func TestLateOrAbsentMemberMakesNoTieOfAMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newReplicas("xyx")
		applyNext(all["c"])
		applyNext(all["c"]) // it has passed the first index that the leader chooses
		for _, stuck := range []string{"", "c"} {
			all.compare(t.Context(), 70, stuck)
			if got := all.blamedBy("a"); got != "b outvoted [a c]" {
				t.Errorf("with %q stuck, the leader says %q", stuck, got)
			}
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
