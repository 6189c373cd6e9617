package plan

import (
	"cmp"
	"iter"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// Precedence says why other waiting work gets a machine before a stage.
type Precedence uint8

// The values of Precedence, in the order in which such work starts.
const (
	ByCleanup     Precedence = iota // the other work is a cleanup with undoes
	ByPriority                      // its priority is higher
	ByFewerTasks                    // it runs fewer tasks
	BySize                          // it needs more than a slot
	ByLongerWait                    // it has waited longer since it last ran or opened
	ByLock                          // it is older, and in the same lock
	ByAge                           // it is older
	ByTakingTurns                   // it is another person's, so at most one of its jobs goes first each time
	notAhead
)

// Rivals are the waiting jobs of one person that go before a stage for one reason.
type Rivals struct {
	Precedence
	Person task.Person
	First  *fsm.Job // the one with the highest priority, and then the oldest
	Jobs   int      // how many there are
	// Ahead is how many of the jobs start first if nothing changes. It is less than Jobs only for people who take turns.
	Ahead int
}

// maxRivals is how many waiting jobs RivalsOf looks at.
const maxRivals = 20_000

// RivalsOf returns the waiting jobs that are ahead of a stage and want the same machines or the same queue, grouped by person and reason. isCut
// means that there may be more.
func (o *Outlook) RivalsOf(j *fsm.Job, stage int) (all []Rivals, isCut bool) {
	p := o.p
	if o.waiting == nil {
		o.listWaiting()
	}
	own := p.newReadyStage(j, stage)
	own.key = p.sortKeyOf(own)
	ownTurns := 0                           // how many jobs of the same person take a turn first
	headOf := map[int]*readyStage{}         // the head of each colleague, by the index of their rivals
	nextIn := map[*queueState]task.Person{} // whose job is next in each queue
	for rest := o.waiting; len(rest) > 0; {
		first := rest[0]
		why := notAhead
		for ; len(rest) > 0 && rest[0].job == first.job; rest = rest[1:] {
			if first.job != j && competes(rest[0], own) {
				why = min(why, precedence(rest[0], own))
			}
		}
		nextIn[first.queue] = cmp.Or(nextIn[first.queue], first.job.Person())
		isLockedOut := first.queue != own.queue && first.queue.IsLock() && nextIn[first.queue] != first.job.Person()
		if why == notAhead || why > ByPriority && isLockedOut {
			continue
		}
		at := slices.IndexFunc(all, func(r Rivals) bool { return r.Precedence == why && r.Person == first.job.Person() })
		if at < 0 {
			at = len(all)
			all = append(all, Rivals{Precedence: why, Person: first.job.Person(), First: first.job})
		}
		all[at].Jobs++
		if why != ByTakingTurns {
			all[at].Ahead++
		} else if headOf[at] == nil || first.Before(headOf[at]) {
			headOf[at] = first
		}
		if why > ByPriority && first.job.Person() == j.Person() {
			ownTurns++
		}
	}
	for i, r := range all {
		if headOf[i] != nil && p.goesBefore(headOf[i], own) {
			r.Ahead = 1
		}
		all[i].Ahead = min(r.Ahead+ownTurns, r.Jobs)
	}
	slices.SortStableFunc(all, func(a, b Rivals) int { return int(a.Precedence) - int(b.Precedence) })
	return all, o.isCut
}

// listWaiting fills o.waiting with the stages that may want a slot soon, sorted by priority and age.
func (o *Outlook) listWaiting() {
	var jobs []*fsm.Job
	for _, each := range []iter.Seq[*fsm.Job]{o.p.State.EachBegun, o.p.State.EachWaiting} {
		for j := range each {
			if len(jobs) == maxRivals {
				o.isCut = true
				break
			}
			jobs = append(jobs, j)
		}
	}
	slices.SortFunc(jobs, func(a, b *fsm.Job) int { return cmp.Or(b.Priority-a.Priority, a.Seq-b.Seq) })
	o.waiting = []*readyStage{}
	for _, j := range slices.Compact(jobs) {
		for i := range j.Stages {
			state := j.Stages[i].State
			hasWorkLeft := state == task.StageWaiting && !j.IsCleanup(i) || state == task.StageOpen && j.NextReady(i, 0) >= 0
			if hasWorkLeft && !j.Spec.Stages[i].Resources.NoSlot {
				rs := o.p.newReadyStage(j, i)
				rs.key = o.p.sortKeyOf(rs)
				o.waiting = append(o.waiting, rs)
			}
		}
	}
}

// competes reports whether other, a stage of another job, wants the machines or the queue vacancy that own needs. Work of a higher priority keeps
// its slot, so it counts even before it is ready.
func competes(other, own *readyStage) bool {
	sharesQueue := other.queue == own.queue
	isReady := other.left > 0 && (sharesQueue || other.queue.capacity > 0)
	isUrgent := other.job.Priority > own.job.Priority
	if !isReady && !isUrgent || own.spec().Resources.NoSlot {
		return false
	}
	waitsForGPU := resourceClassOf(other.spec()) == gpuClass && resourceClassOf(own.spec()) != gpuClass
	return slices.ContainsFunc(other.matching.candidates, func(m candidate) bool {
		if own.queue.capacity == 0 {
			return sharesQueue && other.hasShardFor(m.id)
		}
		isHeldUp := waitsForGPU && m.info.Slots > 1 && m.chooseGPUs(other.spec().Resources, nil).missing > 0
		return !isHeldUp && other.hasShardFor(m.id) && own.matching.has(m.member) && own.hasShardFor(m.id)
	})
}

// precedence returns the first rule of the order that puts other ahead of own, or notAhead. Idle stages of different people get ByTakingTurns,
// whoever's turn it is.
func precedence(other, own *readyStage) Precedence {
	sharesLock := other.queue == own.queue && own.queue.IsLock()
	takesTurns := other.job.Person() != own.job.Person() && !sharesLock && own.rank != cleanupRank
	difference, by := other.key.compare(&own.key)
	switch {
	case other.rank < own.rank:
		return notAhead
	case other.rank > own.rank && other.rank == cleanupRank:
		return ByCleanup
	case other.rank > own.rank:
		return ByPriority
	case takesTurns && other.key.running+own.key.running == 0:
		return ByTakingTurns
	case difference > 0:
		return notAhead
	case sharesLock && by == ByAge:
		return ByLock
	}
	return by
}
