package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// This file has the priority queue of one person or lock. The queue is filled lazily from the ledger's indexes, with a bounded lookahead: a job is
// read only when it could be next, so 10,000 waiting jobs cost nothing.

// maxLookahead is how many idle stages of a jobIterator are compared by their sortKey, and how many of its blocked stages may make a reservation.
// Further back, only age counts.
const maxLookahead = 64

// personQueue is a priority queue, by sortKey, of the ready stages of one person outside the locks, or of all stages in one lock.
type personQueue struct {
	person        task.Person
	lock          *fsm.Queue
	large, small  jobIterator
	stages        ready.Heap[*readyStage]
	blocked       []*readyStage // dequeued for lack of capacity; each makes a reservation when it is next
	hasJustServed bool          // a stage may have sortKey.justServed set
}

// jobIterator yields the ready jobs that have not been enqueued in a personQueue yet, the oldest first, by merging rows of the ledger's indexes.
// The stages that ask for more than a slot have an iterator of their own.
type jobIterator struct {
	rows          ready.Heap[ready.Row]
	lookaheadUsed int                 // the sum of lookaheadCost of its enqueued stages
	unplaced      int                 // how many of its stages have found no machine
	reservers     map[*machineSet]int // how many idle stages were enqueued only to make a reservation, by what they ask for
	reserverCount int                 // the sum of reservers
	unsatisfiable []demand            // negative cache: the demands that can neither start nor reserve
}

// maxUnsatisfiable bounds jobIterator.unsatisfiable. Further demands are looked up each time.
const maxUnsatisfiable = 8

// demand is what a stage asks for. Comparing two demands is much cheaper than finding their machines.
type demand struct {
	spec  *task.StageSpec
	queue *queueState
	// isGeneral means that only resources and requirements limit the stage, so no stage that asks for the same ones finds more capacity.
	isGeneral bool
}

// covers reports whether a stage in queue q asks for the same as d, so that the stage cannot start if d cannot.
func (d *demand) covers(spec *task.StageSpec, q *queueState) bool {
	if d.queue != q || d.spec == spec {
		return d.queue == q
	}
	isSame := func(a, b task.Requirement) bool {
		return a.Label == b.Label && a.Op == b.Op && slices.Equal(a.Values, b.Values)
	}
	return d.isGeneral && d.spec.Resources == spec.Resources && slices.EqualFunc(d.spec.Require, spec.Require, isSame)
}

// queueEntry is the part of a readyStage that says where the stage is in the order.
type queueEntry struct {
	key     sortKey
	waitsIn *personQueue
	person  task.Person  // the person for whom the stage competes; the same for all cleanups
	source  *jobIterator // nil if the stage was enqueued directly
	// lookaheadCost is how much of its source's lookahead budget the stage uses (lookaheadCostOf).
	lookaheadCost     int
	dequeued          bool
	reservationsAhead *int // how many reservations there were when the stage was last next; nil if it never was

	sharesQueue bool // see isShared
	sortsByAge  bool // neither size nor justServed counts: the stage is a cleanup, or its job is in a lock
	turn        turn // cached by turnOf
	turnAsOf    int  // placer.starts + 1 when turn was read
}

// iterator returns the iterator for the stages that ask for more than a slot, or the one for all others.
func (pq *personQueue) iterator(asksForMore bool) *jobIterator {
	if asksForMore {
		return &pq.large
	}
	return &pq.small
}

// personQueueOf returns the personQueue of a job's lock, or else of its person. It creates the queue on first use.
func (o *order) personQueueOf(j *fsm.Job) *personQueue {
	person := j.Person()
	var lock *fsm.Queue
	if q := o.queueOf(j); q.IsLock() {
		person = task.Anybody
		lock = q.Queue
	}
	i := slices.IndexFunc(o.personQueues, func(pq *personQueue) bool { return pq.person == person && pq.lock == lock })
	if i < 0 {
		i = len(o.personQueues)
		o.personQueues = append(o.personQueues, &personQueue{person: person, lock: lock})
	}
	return o.personQueues[i]
}

// firstStartable returns the first stage of a personQueue that has capacity to start a shard, or nil. It dequeues the stages before that one, and
// adds those that may make a reservation to blocked. In a lock it does not look beyond a blocked stage, because a lock keeps its order.
func (o *order) firstStartable(pq *personQueue) *readyStage {
	if pq.hasJustServed { // clearing justServed is the only change that moves a stage forward
		o.refreshJustServed(pq)
	}
	for pq.lock == nil || len(pq.blocked) == 0 {
		o.fill(pq, true)
		o.fill(pq, false)
		if len(pq.stages) == 0 {
			break
		}
		rs := pq.stages[0]
		if o.updateSortKey(rs) {
			pq.stages.FixFirst()
			continue
		}
		if o.hasCapacity(rs) {
			return rs
		}
		o.dequeue(rs)
		if rs.mayReserve() && (pq.lock == nil || o.findReservation(rs) != nil) {
			pq.blocked = append(pq.blocked, rs)
		}
	}
	return nil
}

// refreshJustServed recomputes the sort keys of the justServed stages in a personQueue, and restores the heap.
func (o *order) refreshJustServed(pq *personQueue) {
	pq.hasJustServed = false
	for _, rs := range pq.stages {
		if rs.key.justServed {
			o.updateSortKey(rs)
		}
	}
	pq.stages.Init()
}

// updateSortKey recomputes the sort key of an enqueued stage, and reports whether the key has changed. The caller must then fix the heap.
func (o *order) updateSortKey(rs *readyStage) bool {
	before := rs.key
	rs.key = o.sortKeyOf(rs)
	rs.waitsIn.hasJustServed = rs.waitsIn.hasJustServed || rs.key.justServed
	if rs.key != before {
		rs.setLookaheadCost(0)
	}
	return rs.key != before
}

// setLookaheadCost sets the stage's lookaheadCost, and updates the total of its jobIterator.
func (rs *readyStage) setLookaheadCost(cost int) {
	if rs.source != nil {
		rs.source.lookaheadUsed += cost - rs.lookaheadCost
	}
	rs.lookaheadCost = cost
}

// enqueue computes the sort key of a stage, and pushes the stage onto a personQueue.
func (o *order) enqueue(pq *personQueue, rs *readyStage) {
	rs.waitsIn = pq
	o.updateSortKey(rs)
	pq.stages.Push(rs)
}

// dequeue pops a stage, which must be the first, from its personQueue. A stage that has neither started nor deferred a shard counts as unplaced.
func (o *order) dequeue(rs *readyStage) {
	rs.waitsIn.stages.Pop()
	rs.dequeued = true
	rs.setLookaheadCost(0)
	if rs.source != nil && len(rs.grants) == 0 && !rs.waitsForFaster {
		rs.source.unplaced++
	}
}

// fill enqueues the stages of the next jobs from one iterator of a personQueue. It stops when the lookahead budget is used up, or when o.limit
// stages have found no machine.
func (o *order) fill(pq *personQueue, asksForMore bool) {
	it := pq.iterator(asksForMore)
	for len(it.rows) > 0 && it.lookaheadUsed < maxLookahead && it.unplaced < o.limit {
		j := o.State.Jobs.BySeq(it.rows[0].First())
		q := o.queueOf(j)
		it.rows[0] = it.rows[0].Rest()
		if it.rows[0].IsEmpty() || q.capacity <= 0 {
			it.rows.Pop()
		} else {
			it.rows.FixFirst()
		}
		for stage := range j.Stages {
			belongsHere := j.Grantable(stage) > 0 && j.Spec.Stages[stage].Resources.IsLarge() == asksForMore
			if !belongsHere || q.capacity <= 0 {
				continue
			}
			if !o.mayStartOrReserve(it, q, j, stage) {
				it.unplaced++
			} else if c := o.register(j, stage); c != nil {
				o.enqueue(pq, c)
				c.source = it
				c.setLookaheadCost(o.lookaheadCostOf(c))
			}
		}
	}
}

// lookaheadCostOf returns how much of the lookahead budget a newly enqueued stage uses. That is all of it if no newer job can sort before the
// stage, so that reading stops here; 1 if a newer job may; and 0 if every idle newer job does.
func (o *order) lookaheadCostOf(rs *readyStage) int {
	sinceMayBeLater := !rs.key.isSmall && rs.job.State != task.JobPending
	mayBePassedByLarge := rs.key.isSmall && !rs.sortsByAge && slices.ContainsFunc(o.members, func(m *member) bool { return m.runsBig })
	switch {
	case rs.key.running > 0 || rs.key.justServed:
		return 0
	case sinceMayBeLater || mayBePassedByLarge:
		return 1
	}
	return maxLookahead
}

// mayStartOrReserve is the cheap filter before a stage is enqueued: it reports whether the stage might start a shard or make a reservation. Of the
// stages that ask for the same, it admits no more for a reservation than their machines have slots. It records its answer in the iterator.
func (o *order) mayStartOrReserve(it *jobIterator, q *queueState, j *fsm.Job, stage int) bool {
	st, spec := &j.Stages[stage], &j.Spec.Stages[stage]
	if len(st.Setups) > 0 || st.Active() > 0 { // expireIfSetupFails must see the former, and the latter are few
		return true
	}
	for i := range it.unsatisfiable {
		if it.unsatisfiable[i].covers(spec, q) {
			return false
		}
	}
	matching := o.matchingMachines(q.Name, spec)
	matching.isExhausted = matching.isExhausted || !matching.anyCapacity()
	if !matching.isKnownFull() {
		return true
	}
	slots := 0
	for _, m := range matching.candidates {
		slots += m.info.Slots
	}
	if !isLarge(spec, matching) || it.reservers[matching] >= slots || it.reserverCount >= maxLookahead {
		o.cacheUnsatisfiable(it, demand{spec: spec, queue: q}, matching)
		return false
	}
	if it.reservers == nil {
		it.reservers = map[*machineSet]int{}
	}
	it.reservers[matching]++
	it.reserverCount++
	return true
}

// cacheUnsatisfiable remembers that stages with a demand can neither start nor reserve, unless the cache is full.
func (o *order) cacheUnsatisfiable(it *jobIterator, d demand, matching *machineSet) {
	if len(it.unsatisfiable) == maxUnsatisfiable {
		return
	}
	lacksItsShell := slices.ContainsFunc(o.members, func(m *member) bool { return lacksShell(matching.shell, m.info) })
	dependsOnOffers := d.spec.Resources.MilliCPU > task.DefaultMilliCPU // allcores.go
	d.isGeneral = len(d.spec.MachineNeeds()) == 0 && !lacksItsShell && !dependsOnOffers
	it.unsatisfiable = append(it.unsatisfiable, d)
}
