package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// This file finds the next stage of one person or lock. A job is read only when it could be next, so 10,000 waiting jobs cost nothing.

// maxLookahead is how many idle stages of a feed are compared by their place, and how many of its blocked ones may hold room. Further back,
// only age counts.
const maxLookahead = 64

// line has the stages of one lock, or those of one person outside the locks, by their place.
type line struct {
	person       task.Person
	lock         *fsm.Queue
	large, small feed
	stages       ready.Heap[*cursor]
	blocked      []*cursor // they have left stages without room, and hold some when they are next
	hasResting   bool
}

// feed has the jobs that have not joined a line yet, the oldest first. The stages that ask for more than a slot have their own.
type feed struct {
	rows        ready.Heap[ready.Row]
	weight      int          // the sum of seat.weight of its stages in the line
	unplaced    int          // how many of its stages have found no machine
	holders     map[*fit]int // how many idle stages have joined only to hold room, by what they ask for
	holderCount int          // the sum of holders
	hopeless    []demand     // what the stages have asked for that were not worth a look
}

// maxHopeless bounds feed.hopeless. Further demands are looked up each time.
const maxHopeless = 8

// demand is what a stage asks for. Comparing two is much cheaper than finding their machines.
type demand struct {
	spec  *task.StageSpec
	queue *queue
	// isGeneral means that only its resources and requirements limit the stage, so no stage that shares those finds more room.
	isGeneral bool
}

func (d *demand) covers(spec *task.StageSpec, q *queue) bool {
	if d.queue != q || d.spec == spec {
		return d.queue == q
	}
	isSame := func(a, b task.Requirement) bool {
		return a.Label == b.Label && a.Op == b.Op && slices.Equal(a.Values, b.Values)
	}
	return d.isGeneral && d.spec.Resources == spec.Resources && slices.EqualFunc(d.spec.Require, spec.Require, isSame)
}

// seat is the part of a cursor that belongs to the order.
type seat struct {
	place  place
	line   *line
	person task.Person // whose offer it is; the same for all cleanups
	feed   *feed       // nil if it has not come from one
	// weight is maxLookahead if no younger job of the feed can have an earlier place, 1 if one may, and 0 if each idle one has.
	weight     int
	hasLeft    bool
	holdsAhead *int // how many holds there were when the stage was last next; nil if it never was

	sharesQueue bool // see isShared
	goesByAge   bool // neither size nor rest counts: the stage is a cleanup, or its job is in a lock
	turn        turn
	turnAsOf    int // placer.starts + 1 when turn was read
}

func (l *line) feedOf(asksForMore bool) *feed {
	if asksForMore {
		return &l.large
	}
	return &l.small
}

// lineOf returns the line in which a job waits.
func (o *order) lineOf(j *fsm.Job) *line {
	person := j.Person()
	var lock *fsm.Queue
	if q := o.queueOf(j); q.IsLock() {
		person = task.Anybody
		lock = q.Queue
	}
	i := slices.IndexFunc(o.lines, func(l *line) bool { return l.person == person && l.lock == lock })
	if i < 0 {
		i = len(o.lines)
		o.lines = append(o.lines, &line{person: person, lock: lock})
	}
	return o.lines[i]
}

// advance returns the first stage of a line that has room, or nil. The stages before it leave, and those that may hold room become blocked.
// A lock does not look beyond a blocked stage, because it keeps its order.
func (o *order) advance(l *line) *cursor {
	if l.hasResting { // the end of a rest is the only change that moves a stage forward
		o.sortAgain(l)
	}
	for l.lock == nil || len(l.blocked) == 0 {
		o.fill(l, true)
		o.fill(l, false)
		if len(l.stages) == 0 {
			break
		}
		c := l.stages[0]
		if o.updatePlace(c) {
			l.stages.FixFirst()
			continue
		}
		if o.hasRoom(c) {
			return c
		}
		o.leave(c)
		if c.mayHold() && (l.lock == nil || o.findHold(c) != nil) {
			l.blocked = append(l.blocked, c)
		}
	}
	return nil
}

func (o *order) sortAgain(l *line) {
	l.hasResting = false
	for _, c := range l.stages {
		if c.place.rests {
			o.updatePlace(c)
		}
	}
	l.stages.Init()
}

// updatePlace reports whether the place of a stage has changed.
func (o *order) updatePlace(c *cursor) bool {
	before := c.place
	c.place = o.placeOf(c)
	c.line.hasResting = c.line.hasResting || c.place.rests
	if c.place != before {
		c.setWeight(0)
	}
	return c.place != before
}

func (c *cursor) setWeight(weight int) {
	if c.feed != nil {
		c.feed.weight += weight - c.weight
	}
	c.weight = weight
}

// join puts a stage into a line.
func (o *order) join(l *line, c *cursor) {
	c.line = l
	o.updatePlace(c)
	l.stages.Push(c)
}

// leave takes the first stage out of its line.
func (o *order) leave(c *cursor) {
	c.line.stages.Pop()
	c.hasLeft = true
	c.setWeight(0)
	if c.feed != nil && len(c.grants) == 0 && !c.waitsForFaster {
		c.feed.unplaced++
	}
}

// fill lets the jobs of a feed join their line, up to the first that no younger one can pass.
func (o *order) fill(l *line, asksForMore bool) {
	f := l.feedOf(asksForMore)
	for len(f.rows) > 0 && f.weight < maxLookahead && f.unplaced < o.limit {
		j := o.State.Jobs.BySeq(f.rows[0].First())
		q := o.queueOf(j)
		f.rows[0] = f.rows[0].Rest()
		if f.rows[0].IsEmpty() || q.room <= 0 {
			f.rows.Pop()
		} else {
			f.rows.FixFirst()
		}
		for stage := range j.Stages {
			belongsHere := j.Grantable(stage) > 0 && j.Spec.Stages[stage].Resources.IsLarge() == asksForMore
			if !belongsHere || q.room <= 0 {
				continue
			}
			if !o.isWorthALook(f, q, j, stage) {
				f.unplaced++
			} else if c := o.enter(j, stage); c != nil {
				o.join(l, c)
				c.feed = f
				c.setWeight(o.weightOf(c))
			}
		}
	}
}

func (o *order) weightOf(c *cursor) int {
	hasLateSince := !c.place.isSmall && c.job.State != task.JobPending
	mayBePassedByLarge := c.place.isSmall && !c.goesByAge && slices.ContainsFunc(o.members, func(m *member) bool { return m.runsBig })
	switch {
	case c.place.running > 0 || c.place.rests:
		return 0
	case hasLateSince || mayBePassedByLarge:
		return 1
	}
	return maxLookahead
}

// isWorthALook reports whether a stage may start or hold room. Of the stages that ask for the same, no more hold room than there are slots.
func (o *order) isWorthALook(f *feed, q *queue, j *fsm.Job, stage int) bool {
	st, spec := &j.Stages[stage], &j.Spec.Stages[stage]
	if len(st.Setups) > 0 || st.Active() > 0 { // watchSetups must see the former, and the latter are few
		return true
	}
	for i := range f.hopeless {
		if f.hopeless[i].covers(spec, q) {
			return false
		}
	}
	asks := o.fitOf(q.Name, spec)
	asks.isUsedUp = asks.isUsedUp || !asks.anyRoom()
	if !asks.leavesNoRoom() {
		return true
	}
	slots := 0
	for _, m := range asks.candidates {
		slots += m.info.Slots
	}
	if !isLarge(spec, asks) || f.holders[asks] >= slots || f.holderCount >= maxLookahead {
		o.noteHopeless(f, demand{spec: spec, queue: q}, asks)
		return false
	}
	if f.holders == nil {
		f.holders = map[*fit]int{}
	}
	f.holders[asks]++
	f.holderCount++
	return true
}

func (o *order) noteHopeless(f *feed, d demand, asks *fit) {
	if len(f.hopeless) == maxHopeless {
		return
	}
	lacksItsShell := slices.ContainsFunc(o.members, func(m *member) bool { return lacksShell(asks.shell, m.info) })
	dependsOnOffers := d.spec.Resources.MilliCPU > task.DefaultMilliCPU // allcores.go
	d.isGeneral = len(d.spec.MachineNeeds()) == 0 && !lacksItsShell && !dependsOnOffers
	f.hopeless = append(f.hopeless, d)
}
