package plan

import (
	"math"
	"slices"

	"lanjobs/fsm"
	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// round gives one shard to each ready job of a priority that runs nothing. The oldest job is tried first. If it chooses a machine that has served
// another person longer ago, it stands back for that person's oldest job. See "people take turns" in cli/tests/rules/LAWS.md.
//
// The jobs of a lock form one row, whoever has submitted them. It belongs to the person of its first job.
type round struct {
	*placer
	people []*contender
	limit  int // how many jobs of a person may find no machine
	// offers has the machines that jobs are standing back from. None is offered to a person twice, so the standing back ends.
	offers      []offer
	interrupted []*cursor // those of the jobs that have stood back
}

// offer is a machine on which it is a person's turn.
type offer struct {
	to *contender
	on *member
}

// contender is a person in a round.
type contender struct {
	person   task.Person
	rows     ready.Heap[ready.Row]
	unplaced int // how many of the person's jobs have found no machine
	// aside has the jobs that have no use for the machine on offer, and must stand back from another. The person's next job may take the offer.
	aside []ready.Row
	// passedOver has the job of the person's last turn, while their next job is tried. On a slot that people share, a long list runs nothing
	// whenever its person's turn comes, and would take them all.
	passedOver    ready.Row
	hasPassedOver bool
}

// newRound collects the ready jobs of one priority, from a position on.
func (p *placer) newRound(from mark, limit int) *round {
	r := &round{placer: p, limit: limit}
	for _, row := range p.readyRows(from) {
		r.add(row)
	}
	return r
}

// readyRows returns the rows of one priority in the queues that have room, from a position on.
func (p *placer) readyRows(from mark) (rows []ready.Row) {
	for _, q := range p.State.Queues {
		if q.Room() > 0 {
			rows = q.ReadyRows(rows, from.priority, from.seq)
		}
	}
	return rows
}

// add gives a row to the person of its first job.
func (r *round) add(row ready.Row) {
	if row.IsEmpty() {
		return
	}
	person := r.State.Jobs.BySeq(row.First()).Person()
	i := slices.IndexFunc(r.people, func(who *contender) bool { return who.person == person })
	if i < 0 {
		i = len(r.people)
		r.people = append(r.people, &contender{person: person})
	}
	r.people[i].rows.Push(row)
}

// contends reports whether a person has a job left that may be tried now.
func (r *round) contends(who *contender) bool {
	return len(who.rows) > 0 && who.unplaced < r.limit && len(who.aside) < maxLateJobs
}

// oldestJob returns the sequence number of the person's next job.
func (who *contender) oldestJob() int { return who.rows[0].First() }

// play tries the jobs until the machines are full, or the oldest job is of a person who has reached the limit.
// It leaves those that run something to placer.share.
func (r *round) play() {
	for r.free > 0 {
		var oldest *contender
		for _, who := range r.people {
			if len(who.rows) > 0 && (oldest == nil || who.oldestJob() < oldest.oldestJob()) {
				oldest = who
			}
		}
		if oldest != nil && r.contends(oldest) {
			r.settle(oldest)
		} else if i := slices.IndexFunc(r.people, r.hasKeptSlot); i >= 0 {
			r.settle(r.people[i])
		} else if !slices.ContainsFunc(r.people, (*contender).takeBack) {
			return
		}
	}
}

// hasKeptSlot reports whether the line keeps a slot for a person's next job. That room would stand idle until the scan has passed all older
// jobs, which may not take it.
func (r *round) hasKeptSlot(who *contender) bool {
	isKept := func(w *waiter) bool { return w.kept.slots > 0 && w.job.Seq == who.oldestJob() }
	return r.contends(who) && slices.ContainsFunc(r.line, isKept)
}

// settle tries the oldest job of a person until it is dealt with, or a task has started.
func (r *round) settle(who *contender) {
	seq, free := who.oldestJob(), r.free
	for r.contends(who) && who.oldestJob() == seq && r.free == free {
		r.try(who, nil)
	}
	r.takeBackAside()
}

// try deals with the oldest job of a person, or with that of the person for whom it stands back. turnOn may be nil.
func (r *round) try(who *contender, turnOn *member) {
	j := r.State.Jobs.BySeq(who.oldestJob())
	c := r.cursorOf(j)
	c.turnOn = turnOn
	runsNothing := c.active == 0
	isGranted := false
	defer func() { r.takeBackPassedOver(who, isGranted) }()
	switch {
	case c.queue.room <= 0:
		who.rows.Pop()
		return
	case r.isTried[j.Seq]:
	case runsNothing && r.mustPassOver(who, c):
		row := who.rows.Pop()
		who.passedOver = row.OnlyFirst()
		who.hasPassedOver = true
		r.add(row.Rest())
		return
	case runsNothing && len(r.people) > 1 && !r.mayFindRoom(j):
		who.unplaced++
	case !runsNothing || r.grantOne(c):
		isGranted = runsNothing
		c.round = nil
		c.turnOn = nil
		r.sharing.Push(c)
	case c.rival != nil && turnOn != nil && c.turnOn != turnOn:
		r.interrupted = append(r.interrupted, c)
		r.setAside(who, c)
		return
	case c.rival != nil:
		r.interrupted = append(r.interrupted, c)
		r.offers = append(r.offers, offer{c.rival, c.turnOn})
		r.try(c.rival, c.turnOn)
		r.offers = r.offers[:len(r.offers)-1]
		return
	default:
		who.unplaced++
	}
	r.tried = append(r.tried, j.Seq)
	r.add(who.rows.Pop().Rest())
}

// setAside takes a person's oldest job out of the round until the offer has ended. In a lock, the jobs behind it wait too.
func (r *round) setAside(who *contender, c *cursor) {
	row := who.rows.Pop()
	if !c.queue.IsLock() {
		r.add(row.Rest())
		row = row.OnlyFirst()
	}
	who.aside = append(who.aside, row)
}

func (r *round) takeBackAside() {
	for _, who := range r.people {
		for _, row := range who.aside {
			who.rows.Push(row)
		}
		who.aside = nil
	}
}

// mustPassOver reports whether a job that runs nothing lets its person's next job go first, as it does on a slot that the person has alone.
func (r *round) mustPassOver(who *contender, c *cursor) bool {
	return !who.hasPassedOver && !c.queue.IsLock() && r.Memory.people.wouldRepeat(c.job)
}

// takeBackPassedOver lets the job that was passed over contend again, once another job of its person has started or none is likely to.
func (r *round) takeBackPassedOver(who *contender, isGranted bool) {
	hasNoOther := len(who.rows) == 0 || 2*who.unplaced >= r.limit
	if isGranted || hasNoOther {
		who.takeBack()
	}
}

// takeBack puts the job that was passed over among the person's rows again, and reports whether there was one.
func (who *contender) takeBack() bool {
	if who.passedOver.IsEmpty() {
		return false
	}
	who.rows.Push(who.passedOver)
	who.passedOver = ready.Row{}
	return true
}

// mayFindRoom is a quick look for a machine with the labels and GPUs that a job needs. A person whose jobs wait for those always has the
// turn elsewhere, so each call of Place tries them all.
func (r *round) mayFindRoom(j *fsm.Job) bool {
	return hasStage(j, func(stage int) bool {
		spec := &j.Spec.Stages[stage]
		hasRoom := func(m *member) bool {
			return m.free > 0 && m.choose(spec.Resources, nil).missing == 0 && len(task.Unmatched(spec.Require, m.info)) == 0
		}
		mayBeHopeless := len(j.Stages[stage].Setups) > 0 // watchSetups must see it
		return j.Grantable(stage) > 0 && (mayBeHopeless || slices.ContainsFunc(r.members, hasRoom))
	})
}

// cursorOf continues with a job where it has stood back, or begins with it.
func (r *round) cursorOf(j *fsm.Job) *cursor {
	i := slices.IndexFunc(r.interrupted, func(c *cursor) bool { return c.job == j })
	if i >= 0 {
		c := r.interrupted[i]
		r.interrupted = slices.Delete(r.interrupted, i, i+1)
		c.rival = nil
		return c
	}
	c := new(r.begin(j))
	c.round = r
	return c
}

// rivalOn returns the person whose turn it is on a machine, or nil if a cursor's job may take it. r may be nil.
func (r *round) rivalOn(m *member, c *cursor) (rival *contender) {
	if r == nil || len(r.people) == 1 {
		return nil
	}
	if w := r.waiterOf(c.job, c.stage); w != nil && w.kept.on == m && w.need.big > 0 { // the line has decided
		return nil
	}
	for _, who := range r.people {
		if !r.contends(who) || who.person == c.job.Person() || slices.Contains(r.offers, offer{who, m}) {
			continue
		}
		j := r.State.Jobs.BySeq(who.oldestJob())
		if !r.mayHaveTurn(j, c, m) {
			continue
		}
		if rival == nil || r.goesBefore(j, r.State.Jobs.BySeq(rival.oldestJob()), m, aSlot) {
			rival = who
		}
	}
	return rival
}

// takesTurnOn reports whether c.turnOn is as good for the current shard as any of some machines.
func (c *cursor) takesTurnOn(good *fit) bool {
	if c.turnOn == nil || c.queue.Balance.Fixed() || !good.has(c.turnOn) || !c.turnOn.room(&good.need) {
		return false
	}
	isPreferred := func(m candidate) bool { return m.prefers > prefers(c.spec(), c.turnOn) && m.room(&good.need) }
	return !slices.ContainsFunc(good.candidates, isPreferred)
}

// wouldLoseTurnFor reports whether a job is offered a machine, and all free ones of a choice are other people's turn. If it held out for
// those, the next job of its person would take the offer, and it would get none.
func (c *cursor) wouldLoseTurnFor(choice *fit) bool {
	mayTake := func(m candidate) bool { return m.room(&choice.need) && c.round.rivalOn(m.member, c) == nil }
	return c.turnOn != nil && !slices.ContainsFunc(choice.candidates, mayTake)
}

// mayHaveTurn reports whether the person of a job goes before that of a cursor on a machine. Two jobs compete only for what both need. If
// the job cannot start there, the person's next one may need only a slot.
func (r *round) mayHaveTurn(j *fsm.Job, c *cursor, m *member) bool {
	return hasStage(j, func(stage int) bool {
		if j.Grantable(stage) == 0 {
			return false
		}
		kind := min(roomKindOf(&j.Spec.Stages[stage]), roomKindOf(c.spec()))
		if r.goesBefore(j, c.job, m, kind) {
			return true
		}
		return kind > aSlot && r.goesBefore(j, c.job, m, aSlot) && !r.competesFor(m, j, stage)
	})
}

// competesFor reports whether a job runs nothing, and a stage of it could start on a machine if no room were kept there.
func (p *placer) competesFor(m *member, j *fsm.Job, stage int) bool {
	f := p.machinesFor(j, stage)
	return j.Active() == 0 && f.has(m) && m.room(&f.need)
}

// goesBefore reports whether a machine has given a kind of room to the person of one job longer ago than to that of another. The older job
// wins a tie.
func (v *View) goesBefore(j, other *fsm.Job, m *member, kind roomKind) bool {
	served := v.Memory.people.lastServed(v.State, turnKey{m.id, j.Person(), j.Priority, kind})
	otherServed := v.Memory.people.lastServed(v.State, turnKey{m.id, other.Person(), other.Priority, kind})
	return served < otherServed || served == otherServed && j.Seq < other.Seq
}

// rest returns the oldest job that was not tried, and the most jobs of one person that have found no machine.
func (r *round) rest() (seq int, hasRest bool, unplaced int) {
	seq = math.MaxInt
	for _, who := range r.people {
		unplaced = max(unplaced, who.unplaced)
		if len(who.rows) > 0 {
			seq = min(seq, who.oldestJob())
		}
	}
	return seq, seq != math.MaxInt, unplaced
}
