package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/fsm/ready"
	"lanjobs/task"
	"lanjobs/task/shell"
)

// MaxPollBytes is a soft limit on the checkpoints and items in one response to a worker. At 0.5 Mbit/s, such a response arrives before the
// new leases expire.
const MaxPollBytes = 1 << 20

// AssignmentBytes returns the size of the checkpoint and the items that a worker gets with a shard.
func AssignmentBytes(j *fsm.Job, stage, shard int) (n int) {
	if cp := j.Shard(stage, shard).Checkpoint(); cp != nil {
		n = len(cp.Data)
	}
	if spec := &j.Spec.Stages[stage]; spec.Size == 0 || !spec.TakesAllItems() {
		return n + len(j.Item(stage, shard))
	}
	r, _ := j.RangeOf(stage, shard)
	for _, item := range j.Items(stage)[r.Start:r.End] {
		n += len(item)
	}
	return n
}

// Place returns grants of ready shards for the nodes that ask for work. Jobs with a higher priority go first; jobs of the same priority
// share fairly (fair.go); the shards of a job go in order. The strategy of the queue chooses the machine among those that fit. A shard that
// failed on a machine goes to another one if there is one. The leader's own machine is used last, unless the stage prefers it.
// After the grants come commands that end the stages whose setup script works on no machine.
//
// The cost depends on the number of grants, not on the number of stored jobs (scan.go).
func Place(v *View) []fsm.Command {
	p := newPlacer(v)
	if v.Memory != nil && v.Memory.setupDue <= v.Now {
		v.Memory.setupDue = 0
	}
	if p.free > 0 || p.own > 0 {
		p.scan()
		p.placeComing(v.Coming)
	}
	if v.Memory != nil {
		p.learnPace()
		p.out = append(p.out, p.handAhead()...)
	}
	out := make([]fsm.Command, len(p.out))
	for i, g := range p.out {
		slices.Sort(g.Shards) // a Grant needs sorted shard numbers, but shards may have been chosen by weight
		out[i] = g
	}
	return append(out, p.hopeless...)
}

// placer holds the working state while Place assigns shards to machines.
type placer struct {
	*View
	members []*member
	free    int // number of shards that all machines except the leader's own can still get
	own     int // number of shards that the leader's own machine can still get
	fits    map[fitKey]*fit
	queues  map[string]*queue
	sharing ready.Heap[*cursor]
	out     []*fsm.Grant
	line    []*waiter // the stages that wait for more than a slot; nil until the first stage is placed (line.go)

	hopeless []fsm.Command // each ends a stage whose setup script works on no machine
}

func newPlacer(v *View) *placer {
	p := &placer{View: v, members: v.members(), fits: map[fitKey]*fit{}, queues: map[string]*queue{}}
	others := false
	for _, m := range p.members {
		if m.id == v.Self {
			p.own = m.free
			continue
		}
		p.free += m.free
		others = others || m.unavailable == ""
	}
	if !others { // no other machine can work, so use the leader's own like any other
		p.free, p.own = p.own, 0
	}
	return p
}

// fitKey is the key for caching which machines can run a stage. spec is nil for all stages without requirements.
type fitKey struct {
	spec  *task.StageSpec
	queue string
	shell string // for which the script was written
}

func (p *placer) fitOf(queue string, spec *task.StageSpec) *fit {
	key := fitKey{spec, queue, shell.WrittenFor(spec)}
	if runsAnywhere(spec) {
		key.spec = nil
	}
	f := p.fits[key]
	if f == nil {
		f = p.fitting(queue, spec, p.members)
		p.fits[key] = f
	}
	return f
}

// fitOfStage returns the machines that can run a stage of a job now, and what an attempt needs there.
func (p *placer) fitOfStage(j *fsm.Job, stage int) *fit {
	f := p.machinesFor(j, stage)
	if len(f.candidates) == 0 {
		return f
	}
	return p.inLine(f, j, stage)
}

// grantOne assigns one more shard of a job to a machine. It returns false if no machine can take any of the job's shards.
func (p *placer) grantOne(c *cursor) bool {
	if c.queue.room <= 0 {
		return false
	}
	for ; c.stage < len(c.job.Stages); c.stage++ {
		if !c.begun {
			p.beginStage(c)
		}
		if c.left > 0 && p.grantOf(c) {
			return true
		}
		c.begun = false
	}
	return false
}

// beginStage prepares c to iterate over the ready shards of the job's current stage.
func (p *placer) beginStage(c *cursor) {
	c.begun, c.left, c.misses, c.work, c.grants = true, c.job.Grantable(c.stage), 0, 0, nil
	if c.left > 0 {
		c.fit = p.fitOfStage(c.job, c.stage)
		p.watchSetups(c)
		c.next, c.resumed = p.Memory.looked[stageKey{c.job.ID, c.stage}]
	}
}

// maxMisses is how many shards of a stage may find no machine before Place leaves the rest of the stage to its next call.
const maxMisses = 4096

// grantOf assigns one more shard of the job's current stage to a machine, and reports whether it could.
func (p *placer) grantOf(c *cursor) bool {
	if !c.fit.anyRoom() {
		return false
	}
	for {
		if c.shard, c.next = c.job.NextToGrant(c.stage, c.next); c.shard < 0 {
			if c.resumed { // this search skipped the stage's first shards, so ask for another search from the start
				delete(p.Memory.looked, stageKey{c.job.ID, c.stage})
				p.Memory.scan.more = true
			}
			return false
		}
		if m := p.chooseMachine(c); m != nil {
			p.grant(c, m)
			return true
		}
		if c.misses++; c.misses >= maxMisses {
			p.Memory.looked[stageKey{c.job.ID, c.stage}] = c.next
			p.Memory.scan.more = true
			return false
		}
	}
}

// grant assigns the current shard to a machine and updates the remaining capacity.
func (p *placer) grant(c *cursor, m *member) {
	cards := m.take(c.fit.need.limits)
	p.serve(c.job, c.stage)
	before := m.free
	m.give(&c.fit.need, AssignmentBytes(c.job, c.stage, c.shard))
	if m.id == p.Self && p.own > 0 {
		p.own -= before - m.free
	} else {
		p.free -= before - m.free
	}
	c.active++
	c.left--
	c.queue.room--
	if c.queue.Balance == task.BalanceRoundRobin {
		p.Memory.turns[c.queue.Name] = m.at + 1
	}
	for k := range c.grants {
		if c.grants[k].at == m.at && slices.Equal(c.grants[k].grant.GPUs, cards) {
			c.grants[k].grant.Shards = append(c.grants[k].grant.Shards, c.shard)
			return
		}
	}
	g := &fsm.Grant{Node: m.id, Incarnation: m.node.Incarnation, Job: c.job.ID, Stage: c.stage, Shards: []int{c.shard}, GPUs: cards}
	c.grants = append(c.grants, nodeGrant{m.at, g})
	p.out = append(p.out, g)
}
