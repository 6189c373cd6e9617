package plan

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/shell"
)

// member tracks a machine's remaining capacity while Place assigns shards.
type member struct {
	id          task.NodeID
	node        *fsm.Node
	info        *task.NodeInfo // includes labels that were set with lanjobs node label
	load        task.Load
	unavailable Kind    // why the machine gets no work at all, or "" if it is available
	quiet       bool    // true if the machine has not asked for work recently
	free        int     // number of shards that the machine can still accept
	held        int     // slots used by existing leases and by the shards being assigned now
	slot        float64 // the fraction of the machine that one slot represents
	full        float64 // the fraction of the machine's slots that are in use
	claimed     claim
	booked      amounts // resources reserved by existing leases, excluding the shards being assigned now
	bytes       int     // total size of the checkpoints and items that are sent with the machine's newly assigned shards
	at          int     // the machine's index in the cluster's list of nodes
	hash        uint64

	// The following fields are read from the view when a stage with limits first asks for them (cards.go).
	view      *View
	cards     []fsm.Card
	cardsRead bool
	queues    map[*fsm.Queue]int
	stages    map[stageKey]int
}

// members returns the machines in the order of their first registration, which is the same on every leader.
func (v *View) members() []*member {
	nodes := v.State.Nodes.All()
	store := make([]member, len(nodes))
	out := make([]*member, 0, len(nodes))
	for i, n := range nodes {
		if n.Gone != "" {
			continue
		}
		m := &store[i]
		m.at = i
		v.initMember(m, n)
		out = append(out, m)
	}
	return out
}

// initMember computes a machine's availability and free capacity, independently of any job.
func (v *View) initMember(m *member, n *fsm.Node) {
	p := v.Nodes[n.Info.ID]
	m.id, m.node, m.info, m.load, m.view = n.Info.ID, n, &n.Info, p.Load, v
	if len(n.Extra)+len(n.Info.GPUs) > 0 {
		m.info = new(n.Labelled())
	}
	if v.Stranger {
		p = Presence{Want: n.Info.Slots, Heard: true}
	}
	switch {
	case n.Incarnation == 0:
		m.unavailable = KindUnborn
	case n.Asleep():
		m.unavailable = KindAsleep
	case !n.Online:
		m.unavailable = KindSilent
	case n.Care.Unstable:
		m.unavailable = KindUnstable
	case p.Load.Disk != "":
		m.unavailable = KindDisk
	case n.Draining:
		m.unavailable = KindDraining
	case n.Yields():
		m.unavailable = KindYields
	case !p.Heard:
		m.unavailable = KindUnheard
	}
	m.quiet = p.Quiet
	b := v.State.Leases.Booked(m.id)
	m.booked = amounts{b.MilliCPU, b.MemoryMB, b.DiskMB}
	if len(n.Info.GPUs) > 0 && n.Info.GPUs[0].SharesMemory() {
		card := m.cardsNow()[0]
		m.booked[memory] += card.MachineMemory(card.Booked)
	}
	m.claimed = claim{amounts: m.booked, big: b.Big}
	m.held = len(v.State.Leases.Of(m.id)) - p.Ending
	m.slot = 1 / float64(max(m.info.Slots, 1))
	m.full = float64(m.held) * m.slot
	if m.unavailable == "" {
		m.free = max(min(p.Want, n.Info.Slots-m.held), 0)
	}
}

// give reserves a slot and resources for one attempt. data is the result of AssignmentBytes.
func (m *member) give(need *claim, data int) {
	m.free--
	m.held++
	m.full += m.slot
	m.claimed.add(need)
	if m.bytes += data; m.bytes >= MaxPollBytes {
		m.free = 0 // the response is full, so further shards wait for the machine's next poll
	}
}

// candidate is a machine that meets the requirements of a stage.
type candidate struct {
	*member
	prefers float64 // how many conditions of placement.prefer the machine meets
}

// fit is the set of machines that meet a stage's requirements, whether or not they are busy.
type fit struct {
	need       claim
	shell      string // for which the script was written
	candidates []candidate
	// others holds the candidates without the leader's machine, which gets work last so that it stays responsive. It is nil if
	// the stage runs on every machine, if the leader is no candidate or the only one, or if placement.prefer puts it before another.
	others *fit
}

// runsAnywhere reports whether every member may run a stage.
func runsAnywhere(spec *task.StageSpec) bool {
	return len(spec.Require) == 0 && len(spec.Prefer) == 0 && len(spec.MachineNeeds()) == 0 && !spec.Broadcast &&
		spec.Resources.Booked() == task.Resources{MilliCPU: task.DefaultMilliCPU}
}

// judgeStage returns why a machine cannot run any shard of a stage, or "" if it can.
func (v *View) judgeStage(queue string, spec *task.StageSpec, f *fit, m *member) Kind {
	switch {
	case len(spec.Require) > 0 && len(task.Unmatched(spec.Require, m.info)) > 0:
		return KindRequire
	case slices.Contains(m.info.Refuses, queue):
		return KindRefuses
	case spec.Resources.Cards() > 0 && !spec.Resources.Suits(m.info.Cards()):
		return KindNoGPU
	case (f.need.big > 0 || spec.Resources.Cards() > 0) && m.tooSmall(&f.need).Resource != "":
		return KindTooSmall
	case m.unavailable != "":
		return m.unavailable
	case v.Lacks.of(spec, m.id) != nil, spec.Image == "" && lacksShell(f.shell, m.info):
		return KindLacks
	}
	return ""
}

// fitting returns the machines that can run a stage of a job in a queue.
func (v *View) fitting(queue string, spec *task.StageSpec, members []*member) *fit {
	f := &fit{need: claimOf(spec), shell: shell.WrittenFor(spec), candidates: make([]candidate, 0, len(members))}
	f.need.limits = v.limitsOf(queue, spec)
	var own *member
	for _, m := range members {
		switch {
		case v.judgeStage(queue, spec, f, m) != "":
		case m.id == v.Self && !spec.Broadcast:
			own = m
		default:
			f.candidates = append(f.candidates, candidate{m, f.prefers(spec, m)})
		}
	}
	if own != nil {
		leader := candidate{own, f.prefers(spec, own)}
		preferred := slices.ContainsFunc(f.candidates, func(m candidate) bool { return leader.prefers > m.prefers })
		if q := v.State.Queues.Get(queue); q != nil && q.Balance.Fixed() {
			preferred = false
		}
		if n := len(f.candidates); n > 0 && !preferred {
			f.others = &fit{need: f.need, candidates: f.candidates[:n:n]}
		}
		f.candidates = append(f.candidates, leader)
	}
	return f
}

func (f *fit) prefers(spec *task.StageSpec, m *member) float64 {
	return float64(len(spec.Prefer) - len(task.Unmatched(spec.Prefer, m.info)))
}

// lead returns the leader's machine if it is the fallback for when the other machines are full. Otherwise it returns nil.
func (f *fit) lead() *member {
	if f.others == nil {
		return nil
	}
	return f.candidates[len(f.candidates)-1].member
}

// spare reports whether the leader's machine can take one more attempt as a fallback for the other machines. It keeps one slot
// free to stay responsive, unless it has only one.
func (f *fit) spare() bool {
	m := f.lead()
	return m != nil && m.room(&f.need) && (m.held+1 < m.info.Slots || m.info.Slots == 1)
}

// ordinary returns the machines to try first. It omits the leader's machine if that is only a fallback.
func (f *fit) ordinary() *fit { return cmp.Or(f.others, f) }

// excluding returns the machines for which excluded returns false.
func (f *fit) excluding(excluded func(task.NodeID) bool) *fit {
	return &fit{need: f.need, candidates: slices.DeleteFunc(slices.Clone(f.candidates), func(m candidate) bool { return excluded(m.id) })}
}

// ifRoom returns m if it can take one more attempt now, and nil otherwise.
func (f *fit) ifRoom(m *member) *member {
	if !m.room(&f.need) {
		return nil
	}
	return m
}

// room reports whether a machine has a free slot and enough resources for one more attempt.
func (m *member) room(need *claim) bool {
	return m.free > 0 && (m.plain(need) || m.enough(need))
}

// full reports whether no machine has the capacity for one more attempt. Machines that have stopped asking for work count as full.
func (f *fit) full() bool {
	return !slices.ContainsFunc(f.candidates, func(m candidate) bool { return !m.quiet && m.held < m.info.Slots && m.enough(&f.need) })
}

// anyRoom reports whether some machine can take one more attempt now.
func (f *fit) anyRoom() bool {
	if f.others != nil {
		return f.others.anyRoom() || f.others.full() && f.spare()
	}
	return slices.ContainsFunc(f.candidates, func(m candidate) bool { return m.room(&f.need) })
}
