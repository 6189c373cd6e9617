package plan

import (
	"lanjobs/fsm"
	"lanjobs/task"
)

// cursor tracks which shard of a job is placed next. Jobs of equal priority share the free slots by max-min fairness. The next slot goes to
// the job with the fewest active shards, or the oldest in a tie, so large and small jobs cannot starve each other.
type cursor struct {
	job          *fsm.Job
	queue        *queue
	active       int // number of the job's shards that are leased, or were just granted or booked
	stage, shard int

	round *round     // set while the job must wait for the turn of its person
	rival *contender // the person for whom it has just stood back
	// turnOn is a machine on which it is the turn of the job's person. It wins among equally good ones. With rival, it is that person's.
	turnOn *member

	begun    bool // true once the following fields are initialized for the current stage
	fit      *fit
	forecast *forecast // nil if the choice of machines needs none
	booked   []int     // the first shards of a stage that starts in order, while they wait for a busy machine
	left     int       // how many more shards of the stage may start
	resumed  bool      // true if the search continues one that an earlier call of Place interrupted
	next     int       // position of the next shard to check, in scheduling order
	misses   int       // number of shards for which no machine was found
	work     uint64    // cached hash of the job and stage names, or 0
	grants   []nodeGrant
}

// nodeGrant pairs a command that leases shards to a node with the index of that node.
type nodeGrant struct {
	at    int
	grant *fsm.Grant
}

// Before reports whether c's job gets the next free slot first. The job with fewer active shards wins, and then the older job.
func (c *cursor) Before(other *cursor) bool {
	return c.active < other.active || c.active == other.active && c.job.Seq < other.job.Seq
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
	return only == nil || only.info.Slots == 1 || spec.PerMachine == 1 || asksForRoom(spec)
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

// share divides the free slots fairly among jobs of equal priority, until no slot is left or no shard can be assigned.
func (p *placer) share() {
	for len(p.sharing) > 0 && p.free > 0 {
		if p.grantOne(p.sharing[0]) {
			p.sharing.FixFirst()
		} else {
			p.sharing.Pop()
		}
	}
	p.sharing = p.sharing[:0]
}

// queue tracks a job queue's remaining capacity while Place assigns shards.
type queue struct {
	*fsm.Queue
	room   int   // number of leases that the queue's jobs may still get
	served []int // the sequence numbers of the jobs that have got one, if the queue is a lock
}

// begin returns a cursor that iterates over the ready shards of an unfinished job.
func (p *placer) begin(j *fsm.Job) cursor {
	c := cursor{job: j, queue: p.queues[j.Queue()]}
	if c.queue == nil {
		q := p.State.Queues.Get(j.Queue())
		c.queue = &queue{Queue: q, room: q.Room()}
		p.queues[q.Name] = c.queue
	}
	c.active += j.Active()
	return c
}
