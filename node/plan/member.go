package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// member is one machine in one plan: what it can take, and what it was given so far.
type member struct {
	id      task.NodeID
	node    *fsm.Node
	info    *task.NodeInfo // includes labels that were set with lanjobs node label
	load    task.Load
	keeps   Kind    // why it gets no work at all; "" = it can get some
	quiet   bool    // see Presence
	free    int     // number of shards that it can still get in this plan, by its request and its slots
	held    int     // leases, and grants in flight and in this plan
	slot    float64 // 1 / number of its slots
	full    float64 // share of its slots that are used
	claimed claim
	booked  claim // the part of claimed that is in the ledger
	bytes   int   // size of the checkpoints that it gets in this plan
	at      int   // its position in the order of first registration
	hash    uint64
}

// members returns the machines in the order of their first registration, which is the same on every leader.
func (v *View) members() []*member {
	nodes := v.State.Nodes.All()
	var store []member
	if v.Flight != nil { // reuse the memory of the last plan
		store = v.Flight.members
	}
	if cap(store) < len(nodes) {
		store = make([]member, len(nodes))
	}
	store = store[:len(nodes)]
	if v.Flight != nil {
		v.Flight.members = store
	}
	out := make([]*member, 0, len(nodes))
	for i, n := range nodes {
		if n.Gone != "" {
			continue
		}
		m := &store[i]
		*m = member{at: i}
		v.judgeNode(m, n)
		out = append(out, m)
	}
	return out
}

// judgeNode sets what a machine can take now, by the rules that do not depend on a job.
func (v *View) judgeNode(m *member, n *fsm.Node) {
	p := v.Nodes[n.Info.ID]
	m.id, m.node, m.info, m.load = n.Info.ID, n, &n.Info, p.Load
	if len(n.Extra) > 0 {
		info := n.Labelled()
		m.info = &info
	}
	if v.Stranger {
		p = Presence{Want: n.Info.Slots, Heard: true}
	}
	switch {
	case n.Incarnation == 0:
		m.keeps = KindUnborn
	case !n.Online && n.Reason == task.ReasonAsleep:
		m.keeps = KindAsleep
	case !n.Online:
		m.keeps = KindSilent
	case n.Care.Unstable:
		m.keeps = KindUnstable
	case p.Load.Disk != "":
		m.keeps = KindDisk
	case n.Draining:
		m.keeps = KindDraining
	case !p.Heard:
		m.keeps = KindUnheard
	}
	m.quiet = p.Quiet
	m.booked = booked(v.State, m.id)
	m.claimed = m.booked
	if v.Flight != nil {
		m.claimed = m.claimed.plus(v.Flight.nodes[m.id])
	}
	m.held = m.claimed.slots - p.Ending
	m.slot = 1 / float64(max(m.info.Slots, 1))
	m.full = float64(m.held) * m.slot
	if m.keeps == "" {
		m.free = max(min(p.Want, n.Info.Slots-m.held), 0)
	}
}

// give adds one attempt of a stage. data is the size of its checkpoint.
func (m *member) give(need *claim, data int) {
	m.free--
	m.held++
	m.full += m.slot
	m.claimed.add(need)
	if m.bytes += data; m.bytes >= MaxPollBytes {
		m.free = 0 // it gets more with its next request
	}
}

// seat is a machine that fits a stage.
type seat struct {
	*member
	prefers float64 // how many requirements of placement.prefer it meets
}

// fit is the set of machines that can run a stage, busy or not, in the order of members.
type fit struct {
	need  claim
	seats []seat
	// others are the seats without the last one, the leader's own machine. That one is used last, because it must answer all others. others
	// is nil if the leader's machine gets no special treatment: no other machine fits, or each machine has a shard of its own.
	others *fit
}

// asksNothing reports whether every member may run a stage.
func asksNothing(spec *task.StageSpec) bool {
	return len(spec.Require) == 0 && len(spec.Prefer) == 0 && len(spec.Paths) == 0 && len(spec.Programs) == 0 && !spec.Broadcast && spec.User == "" && spec.AsksShell() == "" &&
		spec.Resources.Booked() == task.Resources{MilliCPU: task.DefaultMilliCPU}
}

// judgeStage returns what keeps a machine from all shards of a stage, or "".
func (v *View) judgeStage(queue string, spec *task.StageSpec, need claim, m *member) Kind {
	switch {
	case len(spec.Require) > 0 && len(task.Unmatched(spec.Require, m.info)) > 0:
		return KindRequire
	case len(m.info.Refuses) > 0 && slices.Contains(m.info.Refuses, queue):
		return KindRefuses
	case m.tooSmall(&need) != "":
		return KindTooSmall
	case m.keeps != "":
		return m.keeps
	case v.Lacks.of(spec, m.id) != "":
		return KindLacks
	}
	return ""
}

// fitting returns the machines that can run a stage of a job in a queue.
func (v *View) fitting(queue string, spec *task.StageSpec, members []*member) *fit {
	f := &fit{need: claimOf(spec), seats: make([]seat, 0, len(members))}
	var own *member
	for _, m := range members {
		switch {
		case v.judgeStage(queue, spec, f.need, m) != "":
		case m.id == v.Self && !spec.Broadcast:
			own = m
		default:
			f.seats = append(f.seats, seat{m, f.prefers(spec, m)})
		}
	}
	if own != nil {
		if n := len(f.seats); n > 0 {
			f.others = &fit{need: f.need, seats: f.seats[:n:n]}
		}
		f.seats = append(f.seats, seat{own, f.prefers(spec, own)})
	}
	return f
}

func (f *fit) prefers(spec *task.StageSpec, m *member) float64 {
	return float64(len(spec.Prefer) - len(task.Unmatched(spec.Prefer, m.info)))
}

// lead returns the seat of the leader's own machine if that is used last; otherwise -1.
func (f *fit) lead() int {
	if f.others == nil {
		return -1
	}
	return len(f.seats) - 1
}

// spare reports whether the leader's own machine can take one more attempt now, if it is used last. It keeps one slot free for its work as
// leader, unless it has only one.
func (f *fit) spare() bool {
	i := f.lead()
	return i >= 0 && f.room(i) && (f.seats[i].held+1 < f.seats[i].info.Slots || f.seats[i].info.Slots == 1)
}

// room reports whether a seat can take one more attempt now.
func (f *fit) room(i int) bool { return f.seats[i].room(&f.need) }

// room reports whether a machine can take one more attempt now. If all attempts are ordinary, only the slots count.
func (m *member) room(need *claim) bool {
	return m.free > 0 && (need.big+m.claimed.big == 0 || m.enough(need))
}

// full reports whether no machine has a free slot and enough resources for one more attempt. A machine that has room but has not asked for
// work is not full, until it counts as quiet.
func (f *fit) full() bool {
	for i := range f.seats {
		m := f.seats[i].member
		if !m.quiet && m.held < m.info.Slots && (f.need.big+m.claimed.big == 0 || m.enough(&f.need)) {
			return false
		}
	}
	return true
}

// anyRoom reports whether some machine can take one more attempt now.
func (f *fit) anyRoom() bool {
	if f.others != nil {
		return f.others.anyRoom() || f.others.full() && f.spare()
	}
	for i := range f.seats {
		if f.room(i) {
			return true
		}
	}
	return false
}
