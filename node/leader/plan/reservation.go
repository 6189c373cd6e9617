package plan

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file implements reservations with backfilling. A stage that needs much memory or a whole GPU would starve if each bit that becomes free went
// to the next small task. So when the stage is next in the order and cannot start, it reserves capacity on the machine on which it is closest to
// fitting. Later stages start there only if they do not delay it. A reservation lasts for one call of Place, and is made after all grants ahead of
// it, so it is never outdated.
//
// Reserved capacity stands idle, so it is reserved step by step: first CPUs, memory and disk, and then the GPUs. A slot needs no reservation,
// because the stage is next again when one is free.

// reservation is capacity on one machine that is kept free for the next shard of a stage.
type reservation struct {
	stage   *readyStage
	idle    bool // the stage runs nothing, so the reservation also binds its own rank, and takes a vacancy of its queue
	need    *claim
	machine *member
	gpus    []int // positions in machine.gpus
}

// deficit is how much running tasks must free before an attempt fits a machine, as fractions of the machine and of a GPU.
type deficit struct{ resources, gpus float64 }

func (d deficit) less(o deficit) bool {
	return cmp.Or(cmp.Compare(d.resources, o.resources), cmp.Compare(d.gpus, o.gpus)) < 0
}

// isLarge reports whether a stage needs more than a slot, and so may reserve capacity. Even a stage that asks for nothing is large while big
// attempts run on all its machines. A stage without any candidate is not.
func isLarge(spec *task.StageSpec, f *machineSet) bool {
	slotIsEnough := f.need.noSlot || slices.ContainsFunc(f.candidates, func(m candidate) bool { return !m.runsBig })
	return len(f.candidates) > 0 && (spec.Resources.IsLarge() || !slotIsEnough)
}

// bindingReservations returns those of the reservations that the stage must respect: all of a higher rank, and those of other stages of its own
// rank that run nothing.
func (rs *readyStage) bindingReservations(reservations []*reservation) (ahead []*reservation) {
	for _, res := range reservations {
		isOwn := res.stage.job == rs.job && res.stage.stage == rs.stage
		if !isOwn && (res.stage.rank > rs.rank || res.stage.rank == rs.rank && res.idle) {
			ahead = append(ahead, res)
		}
	}
	return ahead
}

// applyReservations recomputes the stage's eligible machines, so that its shards leave free what the binding reservations keep.
func (rs *readyStage) applyReservations(reservations []*reservation) {
	rs.reservationsSeen = len(reservations)
	rs.eligible = rs.allowed
	if ahead := rs.bindingReservations(reservations); len(ahead) > 0 {
		l := *cmp.Or(rs.allowed.need.limits, &limits{})
		l.reservations = ahead
		l.inQueue = rs.queue
		rs.eligible = rs.allowed.withLimits(&l)
	}
}

// mayReserve reports whether the stage is large, and its limits would let another shard start.
func (rs *readyStage) mayReserve() bool { return rs.isLarge && rs.startable() > 0 }

// reserve makes a reservation for the next shard of a stage, if findReservation finds one.
func (p *placer) reserve(rs *readyStage) {
	if res := p.findReservation(rs); res != nil {
		p.reservations = append(p.reservations, res)
		indexes := task.Map(res.gpus, func(at int) int { return res.machine.gpus[at].Index })
		p.notifyWatch(rs, res.machine, indexes, true)
	}
}

// findReservation returns a reservation for the next shard of a stage, on the machine with the smallest deficit beside the reservations that bind
// the stage. It returns nil if no reservation would help. It does not record the result.
func (p *placer) findReservation(rs *readyStage) (best *reservation) {
	// The stages of such jobs have the same machines if they ask for the same.
	hasFixedMachine := rs.spec().Broadcast || rs.queue.Balance.Fixed()
	isNew := rs.job.State == task.JobPending && rs.runsNothing() && !rs.waitsForFaster && !hasFixedMachine
	if !rs.mayReserve() || isNew && rs.matching.isFullyReserved {
		return nil
	}
	if rs.allowed == nil {
		p.findMachines(rs)
	}
	need := &rs.allowed.need
	ahead := rs.bindingReservations(p.reservations)
	var least deficit
	for _, m := range rs.destinations() {
		var cards gpuChoice
		if l := need.limits; l != nil {
			cards = m.chooseGPUs(l.asks, ahead)
			isLimited := m.atLimit(l) || m.isAtShareLimit(l.schedule) || m.stageLimitedBy(l.stage) != ""
			if cards.missing >= neverFits || isLimited {
				continue
			}
		}
		others := m.reservedAmounts(ahead, nil)
		isUnwanted := rs.waitsForFaster && m.hasCapacity(need)
		if m.quiet || isUnwanted || m.lastVacancyReservation(rs.queue, ahead) != nil || !p.fitsWhenEmptied(rs, m.member, others) {
			continue
		}
		d := deficit{resources: m.overbooked(need, others), gpus: cards.missing}
		if best != nil && !d.less(least) {
			continue
		}
		best = &reservation{stage: rs, idle: rs.runsNothing(), need: need, machine: m.member}
		least = d
		if d.resources == 0 {
			best.gpus = cards.at
		}
	}
	if best == nil && isNew && rs.allowed == rs.matching {
		rs.matching.isFullyReserved = true
	}
	return best
}

// lastVacancyReservation returns the reservation in ahead that takes the last vacancy of a queue, in the cluster or on this machine. It returns nil
// if the reservations leave a vacancy.
func (m *member) lastVacancyReservation(q *queueState, ahead []*reservation) *reservation {
	held := 0
	heldHere := 0
	for _, res := range ahead {
		if !res.idle || res.stage.queue != q {
			continue
		}
		held++
		if res.machine == m {
			heldHere++
		}
		isFullHere := q.PerMachine > 0 && m.inQueue(q.Queue)+heldHere >= q.PerMachine
		if held >= q.capacity || isFullHere {
			return res
		}
	}
	return nil
}

// destinations returns the machines to which decide could send the next shard of the stage.
func (rs *readyStage) destinations() []candidate {
	if rs.spec().Broadcast {
		return rs.allowed.excluding(func(node task.NodeID) bool { return !rs.hasShardFor(node) }).candidates
	}
	probe := *rs
	probe.eligible = rs.allowed
	probe.next = 0
	probe.shard = probe.nextShard()
	for rs.hasGranted(probe.shard) {
		probe.shard = probe.nextShard()
	}
	if owner := ownerOf(&probe); owner != nil {
		return []candidate{{member: owner}}
	}
	if clean := rs.allowed.untroubled(probe.history()); len(clean.candidates) > 0 {
		return clean.candidates
	}
	return rs.allowed.candidates
}

// fitsWhenEmptied reports whether a stage's next shard would fit a machine once the tasks of all other stages have ended there. If not, a
// reservation would not help. kept is what the stages ahead have reserved there.
func (p *placer) fitsWhenEmptied(rs *readyStage, m *member, kept amounts) bool {
	need := &rs.allowed.need
	if need.big == 0 {
		return true // on a machine without big attempts it needs only a slot
	}
	emptied := *m
	emptied.claimed, emptied.booked = claim{amounts: kept}, amounts{}
	for range rs.runningOn(m) {
		emptied.claimed.add(need)
	}
	others := p.OtherLoad.on(m.id, p.Uptime)
	emptied.load = task.Load{CPU: float64(others[cpu]) / 1000, MemFreeMB: m.info.MemoryMB - others[memory], DiskFreeMB: m.size()[disk]}
	return emptied.shortageNow(need).Resource == ""
}

// uses returns the CPUs, memory and disk that an attempt books on the machine, including the main memory that its GPUs take.
func (m *member) uses(need *claim) amounts {
	uses := need.amounts
	uses[memory] += m.hostMemoryForGPUs(need)
	return uses
}

// demand returns what must be free on the machine before an attempt starts. It is 0 for each resource that does not limit the attempt.
// joining is how many big attempts start before it.
func (m *member) demand(need *claim, joining int) (d amounts) {
	if need.big+m.claimed.big+joining > 0 {
		d = m.asked(need)
	}
	if !need.limitedByCPU() {
		d[cpu] = 0
	}
	d[memory] = m.uses(need)[memory]
	return d
}

// reservedAmounts returns the sum of the resources that the reservations keep on this machine. It skips except, which may be nil.
func (m *member) reservedAmounts(reservations []*reservation, except *reservation) (sum amounts) {
	for _, res := range reservations {
		if res.machine == m && res != except {
			sum = sum.plus(m.uses(res.need))
		}
	}
	return sum
}

// overbooked returns how much running tasks must free before an attempt fits beside the amounts in kept, as the sum of the fractions of each
// resource. 0 means that the attempt fits. It ignores the measured load, whose noise would move a reservation from machine to machine.
func (m *member) overbooked(need *claim, kept amounts) (fraction float64) {
	size := m.size()
	for r, amount := range m.demand(need, 0) {
		if usable := m.usable(r, size[r]); amount > 0 && usable > 0 {
			fraction += float64(max(m.claimed.amounts[r]+kept[r]+amount-usable, 0)) / float64(usable)
		}
	}
	return fraction
}

// delayedReservation returns the first reservation whose stage would have to wait longer if an attempt started on the machine now, or nil. It does
// not look at GPUs: chooseGPUs does.
func (m *member) delayedReservation(need *claim) *reservation {
	l := need.limits
	if len(l.reservations) == 0 {
		return nil
	}
	if res := m.lastVacancyReservation(l.inQueue, l.reservations); res != nil {
		return res
	}
	uses := m.uses(need)
	for _, res := range l.reservations {
		if res.machine != m {
			continue
		}
		contested := claim{amounts: m.demand(res.need, need.big), statesCPU: true}
		for r := range uses {
			if uses[r] == 0 {
				contested.amounts[r] = 0
			}
		}
		kept := m.reservedAmounts(l.reservations, res)
		tooLittleLeft := m.shortageBeside(&contested, kept.plus(uses)).Resource != ""
		if tooLittleLeft && !m.canBackfill(res, need, &contested, kept) {
			return res
		}
	}
	return nil
}

// maxEndings is how many combinations of ending tasks canBackfill tries.
const maxEndings = 512

// canBackfill reports whether a new attempt (need) can start without delaying the stage of a reservation: whichever tasks end to make room for that
// stage, they leave enough for both. contested is the part of the stage's demand that the attempt competes for, and kept is what other reservations
// keep.
func (m *member) canBackfill(res *reservation, need, contested *claim, kept amounts) bool {
	wanted := claim{amounts: m.demand(res.need, 0), statesCPU: true}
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

// possibleEndings returns each distinct total of resources that some subset of the machine's tasks frees by ending (the subset sums), or nil if
// there are more than maxEndings.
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

// reservedFor returns the job whose reservation keeps an attempt from the machine, or "". kind is KindKept, or KindGPUKept for a reserved GPU.
func (m *member) reservedFor(need *claim, kind Kind) task.JobID {
	if kind == KindKept {
		return m.delayedReservation(need).stage.job.ID
	}
	ahead := need.limits.reservations
	if i := slices.IndexFunc(ahead, func(res *reservation) bool { return res.machine == m && len(res.gpus) > 0 }); i >= 0 {
		return ahead[i].stage.job.ID
	}
	return ""
}
