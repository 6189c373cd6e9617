package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// cursor tracks a ready stage through one call of Place, and which of its shards is placed next.
type cursor struct {
	job          *fsm.Job
	stage, shard int
	queue        *queue
	rank         rank
	asks         *fit // shared by the stages that ask for the same
	isLarge      bool
	active       *int // number of the job's shards that are leased, or were just granted or booked; shared by its stages
	left         int  // how many more shards of the stage may start

	seat // where the stage is in the order

	machines  *fit // asks, with the restrictions of this job; nil until findMachines is called
	fit       *fit // machines, beside the holds that bind the stage
	holdsSeen int  // how many holds there were when fit was made

	begun          bool      // true once the following fields are initialized
	forecast       *forecast // nil if the choice of machines needs none
	booked         []int     // the first shards of a stage that starts in order, while they wait for a busy machine
	waitsForFaster bool      // a shard is booked
	resumed        bool      // true if the search continues one that an earlier call of Place interrupted
	next           int       // position of the next shard to check, in scheduling order
	misses         int       // number of shards for which no machine was found
	work           uint64    // cached hash of the job and stage names, or 0
	grants         []nodeGrant
}

// cursorAt returns a cursor for a stage of an unfinished job.
func (p *placer) cursorAt(j *fsm.Job, stage int) *cursor {
	spec := &j.Spec.Stages[stage]
	c := &cursor{job: j, stage: stage, queue: p.queueOf(j), rank: p.rankOf(j, stage), asks: p.fitOf(j.Queue(), spec)}
	c.isLarge = isLarge(spec, c.asks)
	c.active = new(j.Active())
	c.left = j.Grantable(stage)
	c.goesByAge = c.rank == cleanupRank || c.queue.IsLock()
	if c.rank != cleanupRank {
		c.person = j.Person()
		c.sharesQueue = p.isShared(c.queue, j.Priority)
	}
	return c
}

// enter returns the one cursor that a stage gets in a call of Place. It returns nil if the stage has had it, or has nothing to start.
func (p *placer) enter(j *fsm.Job, stage int) *cursor {
	key := stageKey{j.ID, stage}
	if j.Grantable(stage) == 0 || p.entered[key] != nil {
		return nil
	}
	c := p.cursorAt(j, stage)
	for other := range j.Stages {
		if sibling := p.entered[stageKey{j.ID, other}]; sibling != nil {
			c.active = sibling.active
		}
	}
	p.entered[key] = c
	return c
}

// findMachines sets the machines of a cursor. That is too expensive for each stage that the order looks at.
func (p *placer) findMachines(c *cursor) {
	c.machines = p.machinesFor(c.job, c.stage)
	c.fit = c.machines
}

// hasRoom reports whether a machine has room for the next shard of a stage, beside the holds so far.
func (p *placer) hasRoom(c *cursor) bool {
	if c.startable() <= 0 {
		return false
	}
	if c.machines == nil && c.asks.leavesNoRoom() && len(c.job.Stages[c.stage].Setups) == 0 {
		return false
	}
	if c.machines == nil {
		p.findMachines(c)
		p.watchSetups(c)
	}
	if c.holdsSeen != len(p.holds) {
		c.standBehind(p.holds)
	}
	if c.spec().Broadcast {
		return slices.ContainsFunc(c.fit.candidates, func(m candidate) bool { return m.room(&c.fit.need) && c.hasShardFor(m.id) })
	}
	hasRoom := c.fit.anyRoom()
	if !hasRoom && c.machines == c.asks {
		c.asks.isUsedUp = true
	}
	return hasRoom
}

// runsNothing reports whether the stage has no task, not even from this call of Place.
func (c *cursor) runsNothing() bool { return c.job.Stages[c.stage].Active()+len(c.grants) == 0 }

func (c *cursor) hasGranted(shard int) bool {
	return slices.ContainsFunc(c.grants, func(g nodeGrant) bool { return slices.Contains(g.grant.Shards, shard) })
}

// hasShardFor reports whether a ready shard of the stage may go to a machine. In an open broadcast, each machine has its own.
func (c *cursor) hasShardFor(node task.NodeID) bool {
	pins := c.job.Stages[c.stage].Pins
	own := slices.Index(pins, node)
	return len(pins) == 0 || own >= 0 && c.job.NextReady(c.stage, own) == own && !c.hasGranted(own)
}

// runningOn returns how many tasks of the stage a machine has after the next entry.
func (c *cursor) runningOn(m *member) (n int) {
	for _, l := range m.view.State.Leases.Of(m.id) {
		if l.Seq == c.job.Seq && l.Ref.Stage == c.stage && !slices.Contains(m.ending(), l.Fence) {
			n++
		}
	}
	for _, g := range c.grants {
		if g.at == m.at {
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

func (c *cursor) spec() *task.StageSpec { return &c.job.Spec.Stages[c.stage] }

func (c *cursor) stageKey() stageKey { return stageKey{c.job.ID, c.stage} }

// largestFirst reports whether the stage's shards start by size and not by number. They always do with weights. The sizes of their files
// decide only if the order cannot matter to the user.
func (c *cursor) largestFirst() bool {
	st := &c.job.Stages[c.stage]
	if st.Weighted() {
		return true
	}
	return st.Sorted() && c.goesBySpeed() && !c.orderAskedFor() && !c.oneAtATime()
}

// oneAtATime reports whether the stage's shards may only be able to run one after another. A script can rely on their order then, and
// another order would not end sooner.
func (c *cursor) oneAtATime() bool {
	spec := c.spec()
	// Whether a machine has a path or a program shows only when it gets a shard, so all machines but one may still drop out.
	if spec.PerMachine == 1 && len(spec.MachineNeeds()) > 0 {
		return true
	}
	var only *member
	for _, machines := range [][]candidate{c.fit.candidates, c.fit.expected} {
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
	// How many shards fit into a machine's resources changes with the load of other programs, so any reservation counts.
	return only == nil || only.info.Slots == 1 || spec.PerMachine == 1 || spec.Resources.IsLarge()
}

func (c *cursor) orderAskedFor() bool {
	return c.job.Spec.Reader == task.ReaderInOrder || c.spec().Parallelism > 0 || c.queue.Max > 0 || c.queue.PerMachine > 0
}

// startsInOrder reports whether the shards of the stage should start in the order in which nextShard returns them.
func (c *cursor) startsInOrder() bool { return c.orderAskedFor() || !c.largestFirst() }

// nextShard returns the stage's next ready shard, or -1.
func (c *cursor) nextShard() (shard int) {
	if c.largestFirst() {
		shard, c.next = c.job.NextToGrant(c.stage, c.next)
		return shard
	}
	shard = c.job.NextReady(c.stage, c.next)
	if shard >= 0 {
		c.next = shard + 1
	}
	return shard
}

func (c *cursor) history() []task.AttemptRecord { return c.job.Shard(c.stage, c.shard).History() }

// queue tracks a job queue's remaining capacity while Place assigns shards.
type queue struct {
	*fsm.Queue
	room int // its vacancies: the number of leases that the queue's jobs may still get
}

func (p *placer) queueOf(j *fsm.Job) *queue {
	q := p.queues[j.Queue()]
	if q == nil {
		stored := p.State.Queues.Get(j.Queue())
		q = &queue{Queue: stored, room: stored.Room()}
		p.queues[q.Name] = q
	}
	return q
}

func hasLimit(q *fsm.Queue) bool { return q.Max > 0 || q.PerMachine > 0 }
