package plan

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// Room for a stage of the line (line.go) is kept on one machine: the one on which its next shard is closest to fitting. Others start there
// only what leaves that room, so the shard fits at the latest when the tasks that run there now have ended.
//
// Room that is kept stands idle, so it is kept step by step: first CPUs, memory and disk, then the GPUs, and last a slot.

// keptRoom is the room that is kept for the next shard of a stage.
type keptRoom struct {
	on    *member // nil if no room is kept
	cards []int   // positions in on.cards
	slots int
}

// distance is how much running tasks must give back before an attempt fits a machine, as fractions of the machine and of a GPU.
type distance struct {
	resources, cards float64
	// slots is 1 for a full machine, if several people compete. They must take their turns where the next task really starts.
	slots int
}

func (d distance) less(o distance) bool {
	return cmp.Or(cmp.Compare(d.resources, o.resources), cmp.Compare(d.cards, o.cards), d.slots-o.slots) < 0
}

// keepRoom chooses the room that is kept for a stage, beside that of the stages ahead of it. favourite wins a tie, and may be nil.
func (p *placer) keepRoom(w *waiter, ahead []*waiter, favourite *member) {
	f := p.machinesFor(w.job, w.stage)
	var least distance
	for _, m := range p.destinations(w, f) {
		var cards choice
		if l := w.need.limits; l != nil {
			cards = m.choose(l.asks, ahead)
			isLimited := m.atLimit(l) || m.hasItsShare(l.holder) || m.stageLimitedBy(l.stage) != ""
			if cards.missing >= neverFits || isLimited {
				continue
			}
		}
		others := m.keptAmounts(ahead, nil)
		if m.quiet || !p.fitsWhenEmptied(w, m.member, others) {
			continue
		}
		d := distance{resources: m.overbooked(w.need, others), cards: cards.missing}
		needsOnlySlot := d == distance{}
		if needsOnlySlot && !m.hasSlotBeside(ahead) && p.isContested(w) {
			d.slots = 1
		}
		winsTie := m.member == favourite && d == least
		if w.kept.on != nil && !d.less(least) && !winsTie {
			continue
		}
		w.kept, least = keptRoom{on: m.member}, d
		if d.resources == 0 {
			w.kept.cards = cards.at
		}
		if needsOnlySlot && w.idle && !p.queueIsKept(w, m.member, ahead) {
			w.kept.slots = 1
		}
	}
}

// queueIsKept reports whether all free places of a stage's queue, in the cluster or on a machine, are kept for stages ahead that cannot start
// yet. A slot that was kept there for the stage would stand idle.
func (p *placer) queueIsKept(w *waiter, here *member, ahead []*waiter) bool {
	q := p.State.Queues.Get(w.job.Queue())
	if q.Max == 0 && q.PerMachine == 0 {
		return false
	}
	kept := 0
	keptHere := 0
	for _, other := range ahead {
		m := other.kept.on
		hasPlace := m != nil && other.idle && other.job.Queue() == q.Name
		if hasPlace && (other.kept.slots == 0 || m.isFull(other.need)) {
			kept++
			if m == here {
				keptHere++
			}
		}
	}
	isFull := q.Max > 0 && kept >= q.Room()
	isFullHere := q.PerMachine > 0 && here.inQueue(q)+keptHere >= q.PerMachine
	return isFull || isFullHere
}

// destinations returns those machines of f to which decide could send the stage's next shard.
func (p *placer) destinations(w *waiter, f *fit) []candidate {
	c := p.begin(w.job)
	c.stage, c.fit = w.stage, f
	if c.spec().Broadcast {
		return f.excluding(func(node task.NodeID) bool {
			k := slices.Index(w.job.Stages[w.stage].Pins, node)
			return k < 0 || w.job.NextReady(w.stage, k) != k
		}).candidates
	}
	c.shard = c.nextShard()
	if owner := ownerOf(&c); owner != nil {
		return []candidate{{member: owner}}
	}
	if len(c.history()) > 0 && p.isContested(w) { // a retry takes its turn where it would start
		if may := c.machinesForShard(p.Now); may.anyRoom() {
			return may.candidates
		}
	}
	if clean := f.untroubled(c.history()); len(clean.candidates) > 0 {
		return clean.candidates
	}
	return f.candidates
}

// fitsWhenEmptied reports whether a stage's next shard would fit a machine once the tasks of all other stages have ended there. If not,
// keeping room would not help. kept is what the stages ahead will take.
func (p *placer) fitsWhenEmptied(w *waiter, m *member, kept amounts) bool {
	if w.need.big == 0 {
		return true // on a machine without big attempts it needs only a slot
	}
	emptied := *m
	emptied.claimed, emptied.booked = claim{amounts: kept}, amounts{}
	for _, l := range p.State.Leases.Of(m.id) {
		if l.Seq == w.job.Seq && l.Ref.Stage == w.stage && !slices.Contains(m.ending(), l.Fence) {
			emptied.claimed.add(w.need)
		}
	}
	others := p.OtherLoad.on(m.id, p.Uptime)
	emptied.load = task.Load{CPU: float64(others[cpu]) / 1000, MemFreeMB: m.info.MemoryMB - others[memory], DiskFreeMB: m.size()[disk]}
	return emptied.shortageNow(w.need).Resource == ""
}

// uses returns what an attempt books on the machine.
func (m *member) uses(need *claim) amounts {
	uses := need.amounts
	uses[memory] += m.cardMemory(need)
	return uses
}

// demand returns what must be free on the machine before an attempt starts. It is 0 for each resource that does not limit the attempt.
// joining is how many big attempts start before it.
func (m *member) demand(need *claim, joining int) (d amounts) {
	if need.big+m.claimed.big+joining > 0 {
		d = need.amounts
	}
	if !need.limitedByCPU() {
		d[cpu] = 0
	}
	d[memory] = m.uses(need)[memory]
	return d
}

// keptAmounts returns what is kept on the machine for some stages, except for one.
func (m *member) keptAmounts(stages []*waiter, except *waiter) (sum amounts) {
	for _, w := range stages {
		if w.kept.on == m && w != except {
			sum = sum.plus(m.uses(w.need))
		}
	}
	return sum
}

// overbooked returns the fraction of the machine that running tasks must give back before an attempt fits beside what is kept. It ignores
// the measured load, whose noise would move the kept room from machine to machine.
func (m *member) overbooked(need *claim, kept amounts) (fraction float64) {
	size := m.size()
	for r, amount := range m.demand(need, 0) {
		if usable := m.usable(r, size[r]); amount > 0 && usable > 0 {
			fraction += float64(max(m.claimed.amounts[r]+kept[r]+amount-usable, 0)) / float64(usable)
		}
	}
	return fraction
}

// delays returns the first stage of the line that would have to wait longer if an attempt started on the machine now, or nil. It does not
// look at GPUs: member.choose does.
func (m *member) delays(need *claim) *waiter {
	l, uses := need.limits, m.uses(need)
	slots := m.info.Slots - m.held - m.withheld
	// An attempt that has the turn at a kept slot, or at a kept place in its queue, takes none from the stages further back.
	hasOwnSlot := false
	hasOwnPlace := false
	hasOwnPlaceHere := false
	inQueue := 0
	inQueueHere := 0
	for _, w := range l.ahead {
		// A stage that runs nothing also needs a place in its queue. Once that is full, no room would be kept for it.
		keepsPlace := w.kept.on != nil && w.idle && w.job.Queue() == l.inQueue.Name
		if m.isTurnBefore(need, w) {
			hasOwnSlot = hasOwnSlot || w.kept.on == m && w.kept.slots > 0
			hasOwnPlace = hasOwnPlace || keepsPlace
			hasOwnPlaceHere = hasOwnPlaceHere || keepsPlace && w.kept.on == m
			continue
		}
		if keepsPlace {
			inQueue++
			if w.kept.on == m {
				inQueueHere++
			}
			queueFull := inQueue >= l.inQueue.room
			queueFullHere := l.queue != nil && m.inQueue(l.queue)+inQueueHere >= l.queue.PerMachine
			if queueFull && !hasOwnPlace || queueFullHere && !hasOwnPlaceHere {
				return w
			}
		}
		if w.kept.on != m {
			continue
		}
		slots -= w.kept.slots
		needsFreeSlot := !need.noSlot && !hasOwnSlot
		if w.kept.slots > 0 && slots <= 0 && needsFreeSlot {
			return w
		}
		contested := claim{amounts: m.demand(w.need, need.big), statesCPU: true}
		for r := range uses {
			if uses[r] == 0 {
				contested.amounts[r] = 0
			}
		}
		kept := m.keptAmounts(l.ahead, w)
		tooLittleLeft := m.shortageBeside(&contested, kept.plus(uses)).Resource != ""
		if tooLittleLeft && !m.fitsBeside(w, need, &contested, kept) {
			return w
		}
	}
	return nil
}

// maxEndings is how many combinations of ending tasks fitsBeside tries.
const maxEndings = 512

// fitsBeside reports whether a new attempt uses only room that a waiting stage cannot use: whichever tasks end to make room for that
// stage, they leave enough for both. contested is the part of the stage's demand that the attempt competes for.
func (m *member) fitsBeside(w *waiter, need, contested *claim, kept amounts) bool {
	wanted := claim{amounts: m.demand(w.need, 0), statesCPU: true}
	canFit := false
	for _, freed := range m.possibleEndings() {
		taken := kept.minus(freed)
		if m.shortageBeside(&wanted, taken).Resource != "" {
			continue
		}
		if m.shortageBeside(contested, taken.plus(m.uses(need))).Resource != "" {
			return false
		}
		canFit = true
	}
	return canFit
}

// possibleEndings returns what each combination of the machine's running tasks gives back when it ends, or nil if there are too many.
func (m *member) possibleEndings() []amounts {
	sums, seen := []amounts{{}}, map[amounts]bool{{}: true}
	for _, uses := range append(task.Map(m.view.State.Leases.Of(m.id), m.usedBy), m.granted...) {
		for _, sum := range sums {
			sum = sum.plus(uses)
			if !seen[sum] {
				sums, seen[sum] = append(sums, sum), true
			}
		}
		if len(sums) > maxEndings {
			return nil
		}
	}
	return sums
}

// usedBy returns what a lease books on the machine.
func (m *member) usedBy(l *fsm.Lease) amounts {
	spec := &m.view.State.Jobs.BySeq(l.Seq).Spec.Stages[l.Ref.Stage]
	need := claimOf(spec)
	need.limits = &limits{asks: spec.Resources}
	return m.uses(&need)
}

// keptFor returns the job for which the machine keeps room that an attempt needs, or "".
func (m *member) keptFor(need *claim, kind Kind) task.JobID {
	if kind == KindKept {
		return m.delays(need).job.ID
	}
	ahead := need.limits.ahead
	if i := slices.IndexFunc(ahead, func(w *waiter) bool { return w.kept.on == m && len(w.kept.cards) > 0 }); i >= 0 {
		return ahead[i].job.ID
	}
	return ""
}
