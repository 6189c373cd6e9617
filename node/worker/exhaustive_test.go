package worker

import (
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// play makes one move and checks the invariants.
func (w *smallWorld) play(code byte) {
	mv, m := moves[code%64], w.machine(code)
	if mv.fault {
		w.spent++
	}
	mv.do(w, m)
	w.check()
}

// machine returns the machine that makes a move. Codes below 64 belong to no machine, and codes from 64 and 128 to the two machines.
func (w *smallWorld) machine(code byte) *smallMachine {
	if code < 64 {
		return nil
	}
	return w.machines[code/64-1]
}

// describe returns a sequence of moves as readable text.
func describe(path []byte) string {
	var b strings.Builder
	for _, code := range path {
		if code >= 64 {
			fmt.Fprintf(&b, "  m%d: ", code/64-1)
		} else {
			b.WriteString("  ")
		}
		b.WriteString(moves[code%64].name + "\n")
	}
	return b.String()
}

// afterwards is how many clock ticks the simulation continues after the shard was granted a second time.
const afterwards = 1

// bounds limits the ticks and faults of an exhaustive search, and sets the speeds of its clocks.
type bounds struct {
	ticks, faults          int
	leaderRate, holderRate float64
	// grown, if not 0, gives the shard an automatic lease, and is the number of ticks for which it has run when a history begins.
	grown int
}

// history is a sequence of moves, with the moves that may follow it.
type history struct{ path, open []byte }

// explore simulates every sequence of moves within the bounds. It returns the number of distinct states and the first sequence that
// violates an invariant.
func explore(b bounds) (worlds int, bad []byte, faults []string) {
	seed := maphash.MakeSeed()
	start := b.world(nil)
	seen := map[uint64]bool{maphash.Bytes(seed, start.shape()): true}
	for todo := []history{{nil, b.open(start)}}; len(todo) > 0; { // depth-first search uses little memory
		h := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		for _, code := range h.open {
			next := append(slices.Clip(h.path), code)
			w := b.world(next)
			if len(w.faults) > 0 {
				return len(seen), next, w.faults
			}
			if key := maphash.Bytes(seed, w.shape()); !seen[key] {
				seen[key] = true
				todo = append(todo, history{next, b.open(w)})
			}
		}
	}
	return len(seen), nil, nil
}

// world replays a history. At its start one machine has been granted the shard, and the other is idle.
func (b bounds) world(path []byte) *smallWorld {
	terms := smallTerms
	if b.grown > 0 {
		terms = smallAuto
	}
	w := newSmallWorld(terms, b.leaderRate, b.holderRate)
	m := w.machines[0]
	m.poll = &smallPoll{incarnation: 1, sent: w.now(m)}
	w.answerPoll(m)
	if b.grown > 0 {
		w.work(m, b.grown)
	}
	for _, c := range path {
		w.play(c)
	}
	return w
}

// open returns the moves that a world may go on with; none if the shard is done and nothing runs.
func (b bounds) open(w *smallWorld) (out []byte) {
	if w.over() {
		return nil
	}
	for i, mv := range moves {
		if mv.fault && w.spent >= b.faults || i == 0 && w.real >= min(b.grown+b.ticks, w.limit) {
			continue
		}
		for _, code := range []byte{0, 64, 128} {
			if mv.can(w, w.machine(code)) {
				out = append(out, code+byte(i))
			}
		}
	}
	return out
}

// over reports whether a history needs no further exploration, because no process or message refers to an old lease. From there it would
// repeat the first history with another token.
func (w *smallWorld) over() bool {
	done := w.shard().State == task.ShardSucceeded
	if !done && (w.grants < 2 || w.shard().State == task.ShardPending) {
		return false
	}
	old := func(t task.Fence) bool { return t < w.lastFence || done }
	for _, m := range w.machines {
		for t := range m.processes {
			if old(t) {
				return false
			}
		}
		if slices.ContainsFunc(m.ends, func(r task.Report) bool { return old(r.Fence) }) || len(m.strays) > 0 || m.register != nil ||
			!done && slices.ContainsFunc(m.renewals, func(r *smallRenewal) bool { return slices.ContainsFunc(r.fences, old) }) {
			return false
		}
	}
	return true
}

// shape encodes all state that affects a world's future, so that equal worlds are explored once.
func (w *smallWorld) shape() []byte {
	var b []byte
	num := func(vs ...int64) {
		for _, v := range vs {
			b = binary.AppendVarint(b, v)
		}
	}
	yes := func(vs ...bool) {
		for _, v := range vs {
			if v {
				b = append(b, 1)
			} else {
				b = append(b, 0)
			}
		}
	}
	tokens := func(ts []task.Fence) {
		num(int64(len(ts)))
		for _, t := range ts {
			num(int64(t))
		}
	}
	s := w.shard()
	num(int64(w.real), int64(w.spent), int64(w.measured), int64(w.ledger.Clock), int64(s.State), int64(s.Fence), int64(s.Node), int64(s.Due), int64(s.Tries), int64(w.lastFence), int64(w.succeeded))
	if w.terms.Auto {
		num(int64(s.Granted))
		if s.Extra != nil {
			num(int64(s.Extra.CheckpointAt))
		}
	}
	for _, m := range w.machines {
		now := w.now(m)
		n := w.ledger.Nodes.Get(m.id)
		num(int64(n.Incarnation), int64(len(w.ledger.Leases.Of(m.id))), int64(m.incarnation))
		yes(m.frozen, m.leases.link.registered.Load(), m.leases.link.reregister.Load(), m.poll != nil, m.register != nil)
		if p := m.poll; p != nil {
			num(int64(p.incarnation), int64(p.sent))
			tokens(p.holding)
			yes(p.reply != nil)
			if p.reply != nil {
				yes(p.reply.Unregistered)
				for _, a := range p.reply.Assignments {
					num(int64(a.Fence))
					yes(a.MustRenew)
				}
			}
		}
		if r := m.register; r != nil {
			num(int64(r.command.Incarnation))
			tokens(r.command.Held)
			tokens(r.reply)
			yes(r.handled)
		}
		num(int64(len(m.renewals)))
		for _, r := range m.renewals {
			num(int64(r.sent), int64(r.incarnation))
			tokens(r.fences)
			yes(r.detached, r.reply != nil)
			if r.reply != nil {
				yes(r.reply.Unregistered)
				tokens(r.reply.Lost)
				num(int64(len(r.reply.Renewed)))
				for _, n := range r.reply.Renewed {
					num(int64(n.TTL))
				}
			}
		}
		num(int64(len(m.leases.attempts)))
		for _, a := range m.leases.filterLocked(everyAttempt) {
			inFlight := slices.IndexFunc(m.renewals, func(r *smallRenewal) bool { return r.renewal == a.inFlight })
			num(int64(a.Fence), int64(a.phase), int64(a.deadlines.End), int64(inFlight), int64(a.stop.killAt))
			if w.terms.Auto {
				num(int64(a.ttl), int64(a.deadlines.Term), int64(a.deadlines.Kill))
			}
			if !a.live() { // these times matter only before the attempt starts
				num(int64(a.sent), int64(a.startDeadline))
			}
			num(max((int64(a.renewAt.Sub(now))+int64(smallStep)-1)/int64(smallStep), 0)) // round up to whole ticks, because retry delays are random
			yes(a.MustRenew, a.acked, a.fenced, a.expiring, a.killed, a.stop.requested)
		}
		num(int64(len(m.processes)))
		for _, t := range slices.Sorted(maps.Keys(m.processes)) {
			num(int64(t), int64(m.processes[t].kill-m.processes[t].deadlines.Kill))
		}
		num(int64(len(m.ends)))
		for _, r := range m.ends {
			num(int64(r.Fence))
			b = append(b, r.Outcome.End...)
		}
		num(int64(len(m.strays)))
		for _, c := range m.strays {
			b = fmt.Appendf(b, "%T%v", c, c)
		}
	}
	return b
}

// This test simulates every order of events for one lease and its successor, with arbitrary message delays. Runs with more faults cover
// fewer clock ticks, to limit the test's time.
func TestEveryHistoryOfASmallWorld(t *testing.T) {
	tier.Slow(t)
	all := []bounds{
		{ticks: 4, faults: 0, leaderRate: 1.1, holderRate: 1},
		{ticks: 2, faults: 1, leaderRate: 1.1, holderRate: 1},
		{ticks: 4, faults: 0, leaderRate: 1.1, holderRate: 1, grown: 6},
	}
	if tier.AskedSeeds() >= 100 {
		all = []bounds{
			{ticks: 4, faults: 1, leaderRate: 1.1, holderRate: 1},
			{ticks: 4, faults: 0, leaderRate: 1, holderRate: 1.1},
			{ticks: 2, faults: 2, leaderRate: 1.1, holderRate: 1},
			{ticks: 6, faults: 0, leaderRate: 1.1, holderRate: 1, grown: 6},
			{ticks: 3, faults: 1, leaderRate: 1.1, holderRate: 1, grown: 6},
		}
	}
	for _, b := range all {
		t.Run(fmt.Sprintf("%d ticks, %d faults, clocks %v to %v, grown for %d", b.ticks, b.faults, b.leaderRate, b.holderRate, b.grown), func(t *testing.T) {
			t.Parallel()
			worlds, bad, faults := explore(b)
			if bad != nil {
				t.Fatalf("%s\n%s", strings.Join(faults, "\n"), describe(bad))
			}
			t.Logf("%d worlds", worlds)
			if worlds < 3000 {
				t.Error("the world hardly moves")
			}
		})
	}
}
