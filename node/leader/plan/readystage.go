package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// readyStage is the working state of a stage with ready shards during one call of Place: its position in the order, its machines, and the shard
// that is being placed (the current shard).
type readyStage struct {
	job          *fsm.Job
	stage, shard int
	queue        *queueState
	rank         rank
	matching     *machineSet // the machines that meet the requirements; shared by the stages that ask for the same
	isLarge      bool
	active       *int // number of the job's shards that are leased, or were just granted or deferred; shared by its stages
	left         int  // how many more shards of the stage may start

	queueEntry // where the stage is in the order

	allowed          *machineSet // matching, narrowed by the restrictions of this job; nil until findMachines is called
	eligible         *machineSet // allowed, with the reservations that bind the stage
	reservationsSeen int         // how many reservations there were when eligible was computed

	initialized    bool      // true once the following fields are set
	forecast       *forecast // nil if the choice of machines needs none
	deferred       []int     // the first shards of a stage that starts in order, while they wait for a busy machine
	waitsForFaster bool      // a shard is deferred (deferShard)
	resumed        bool      // true if the search continues one that an earlier call of Place interrupted
	next           int       // position of the next shard to check, in scheduling order
	misses         int       // number of shards for which no machine was found
	nameHash       uint64    // cached hash of the job and stage names, or 0
	grants         []nodeGrant
}

// newReadyStage returns a new readyStage for a stage of an unfinished job. It does not look up the stage's allowed machines (findMachines).
func (p *placer) newReadyStage(j *fsm.Job, stage int) *readyStage {
	spec := &j.Spec.Stages[stage]
	rs := &readyStage{job: j, stage: stage, queue: p.queueOf(j), rank: p.rankOf(j, stage), matching: p.matchingMachines(j.Queue(), spec)}
	rs.isLarge = isLarge(spec, rs.matching)
	rs.active = new(j.Active())
	rs.left = j.Grantable(stage)
	rs.sortsByAge = rs.rank == cleanupRank || rs.queue.IsLock()
	if rs.rank != cleanupRank {
		rs.person = j.Person()
		rs.sharesQueue = p.isShared(rs.queue, j.Priority)
	}
	return rs
}

// register creates and records the only readyStage that a stage gets in a call of Place. It returns nil if the stage is registered already, or has
// no shard to start.
func (p *placer) register(j *fsm.Job, stage int) *readyStage {
	key := stageKey{j.ID, stage}
	if j.Grantable(stage) == 0 || p.readyStages[key] != nil {
		return nil
	}
	rs := p.newReadyStage(j, stage)
	for other := range j.Stages {
		if sibling := p.readyStages[stageKey{j.ID, other}]; sibling != nil {
			rs.active = sibling.active
		}
	}
	p.readyStages[key] = rs
	return rs
}

// findMachines computes the allowed and eligible machines of a stage. It is called lazily, because it is too expensive for every stage that is
// sorted.
func (p *placer) findMachines(rs *readyStage) {
	rs.allowed = p.machinesFor(rs.job, rs.stage)
	rs.eligible = rs.allowed
}

// hasCapacity reports whether the next shard of a stage may start now: its stage and queue limits allow that, and a machine has capacity beside the
// reservations so far. It computes or refreshes the stage's machines if necessary.
func (p *placer) hasCapacity(rs *readyStage) bool {
	if rs.startable() <= 0 {
		return false
	}
	if rs.allowed == nil && rs.matching.isKnownFull() && len(rs.job.Stages[rs.stage].Setups) == 0 {
		return false
	}
	if rs.allowed == nil {
		p.findMachines(rs)
		p.expireIfSetupFails(rs)
	}
	if rs.reservationsSeen != len(p.reservations) {
		rs.applyReservations(p.reservations)
	}
	if rs.spec().Broadcast {
		return slices.ContainsFunc(rs.eligible.candidates, func(m candidate) bool { return m.hasCapacity(&rs.eligible.need) && rs.hasShardFor(m.id) })
	}
	hasCapacity := rs.eligible.anyCapacity()
	if !hasCapacity && rs.allowed == rs.matching {
		rs.matching.isExhausted = true
	}
	return hasCapacity
}

// runsNothing reports whether the stage has no task, not even from this call of Place.
func (rs *readyStage) runsNothing() bool { return rs.job.Stages[rs.stage].Active()+len(rs.grants) == 0 }

// hasGranted reports whether this call of Place has granted the shard.
func (rs *readyStage) hasGranted(shard int) bool {
	return slices.ContainsFunc(rs.grants, func(g nodeGrant) bool { return slices.Contains(g.grant.Shards, shard) })
}

// hasShardFor reports whether the stage has a shard that may go to a machine. That is always true, except in an open broadcast: there the machine's
// own shard must be ready, and not granted yet.
func (rs *readyStage) hasShardFor(node task.NodeID) bool {
	pins := rs.job.Stages[rs.stage].Pins
	own := slices.Index(pins, node)
	return len(pins) == 0 || own >= 0 && rs.job.NextReady(rs.stage, own) == own && !rs.hasGranted(own)
}

// runningOn returns how many tasks of the stage a machine has after the next entry.
func (rs *readyStage) runningOn(m *member) (n int) {
	for _, l := range m.view.State.Leases.Of(m.id) {
		if l.Seq == rs.job.Seq && l.Ref.Stage == rs.stage && !slices.Contains(m.endingFences(), l.Fence) {
			n++
		}
	}
	for _, g := range rs.grants {
		if g.at == m.index {
			n += len(g.grant.Shards)
		}
	}
	return n
}

// nodeGrant pairs a command that leases shards to a node with the index of that node.
type nodeGrant struct {
	at    int
	grant *fsm.Grant
}

func (rs *readyStage) spec() *task.StageSpec { return &rs.job.Spec.Stages[rs.stage] }

func (rs *readyStage) stageKey() stageKey { return stageKey{rs.job.ID, rs.stage} }

// largestFirst reports whether the stage's shards start by size and not by number. They always do with weights. The sizes of their files
// decide only if the order cannot matter to the user.
func (rs *readyStage) largestFirst() bool {
	st := &rs.job.Stages[rs.stage]
	if st.Weighted() {
		return true
	}
	return st.Sorted() && rs.placesBySpeed() && !rs.userExpectsOrder() && !rs.oneAtATime()
}

// oneAtATime reports whether the limits and machines of the stage may let only one shard run at a time. A script can then rely on the order of the
// shards, and another order would not end sooner.
func (rs *readyStage) oneAtATime() bool {
	spec := rs.spec()
	// Whether a machine has a path or a program shows only when it gets a shard, so all machines but one may still drop out.
	if spec.PerMachine == 1 && len(spec.MachineNeeds()) > 0 {
		return true
	}
	var only *member
	for _, machines := range [][]candidate{rs.eligible.candidates, rs.eligible.expected} {
		for _, m := range machines {
			if m.info.Slots == 0 {
				continue
			}
			if only != nil {
				return false
			}
			only = m.member
		}
	}
	// How many shards fit into a machine's resources changes with the load of other programs, so any request for resources counts.
	return only == nil || only.info.Slots == 1 || spec.PerMachine == 1 || spec.Resources.IsLarge()
}

// userExpectsOrder reports whether the user may rely on shards starting in order, because the output is read in order, or the stage or its queue
// limits concurrency.
func (rs *readyStage) userExpectsOrder() bool {
	return rs.job.Spec.Reader == task.ReaderInOrder || rs.spec().Parallelism > 0 || hasLimit(rs.queue.Queue)
}

// startsInOrder reports whether the shards of the stage should start in the order in which nextShard returns them.
func (rs *readyStage) startsInOrder() bool { return rs.userExpectsOrder() || !rs.largestFirst() }

// nextShard advances to the stage's next ready shard and returns its number, or -1 at the end.
func (rs *readyStage) nextShard() (shard int) {
	if rs.largestFirst() {
		shard, rs.next = rs.job.NextToGrant(rs.stage, rs.next)
		return shard
	}
	shard = rs.job.NextReady(rs.stage, rs.next)
	if shard >= 0 {
		rs.next = shard + 1
	}
	return shard
}

// history returns the earlier attempts of the current shard.
func (rs *readyStage) history() []task.AttemptRecord {
	return rs.job.Shard(rs.stage, rs.shard).History()
}

// queueState tracks a job queue's remaining capacity while Place assigns shards.
type queueState struct {
	*fsm.Queue
	capacity int // its vacancies: the number of leases that the queue's jobs may still get
}

// queueOf returns the state of a job's queue, which it creates on first use.
func (p *placer) queueOf(j *fsm.Job) *queueState {
	q := p.queues[j.Queue()]
	if q == nil {
		stored := p.State.Queues.Get(j.Queue())
		q = &queueState{Queue: stored, capacity: stored.Room()}
		p.queues[q.Name] = q
	}
	return q
}

// hasLimit reports whether a queue limits its running tasks, in the cluster or per machine.
func hasLimit(q *fsm.Queue) bool { return q.Max > 0 || q.PerMachine > 0 }
