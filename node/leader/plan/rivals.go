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
	ByCleanup     Precedence = iota // it is a cleanup with undoes
	ByPriority                      // its priority is higher
	ByFewerTasks                    // it runs fewer tasks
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
	Jobs   int
}

// maxRivals is how many waiting jobs RivalsOf looks at.
const maxRivals = 20_000

// RivalsOf returns the work that waits for the same machines or the same queue as a stage, and is ahead of it. isCut means that there may be more.
func RivalsOf(v *View, j *fsm.Job, stage int) (all []Rivals, isCut bool) {
	p := newPlacer(v)
	others, isCut := waitingOrBegun(p.State)
	for _, other := range others {
		why := notAhead
		for i := range other.Stages {
			if other != j && p.competes(other, i, j, stage) {
				why = min(why, p.precedence(other, i, j, stage))
			}
		}
		if why == notAhead {
			continue
		}
		at := slices.IndexFunc(all, func(r Rivals) bool { return r.Precedence == why && r.Person == other.Person() })
		if at < 0 {
			at = len(all)
			all = append(all, Rivals{Precedence: why, Person: other.Person(), First: other})
		}
		all[at].Jobs++
	}
	slices.SortStableFunc(all, func(a, b Rivals) int { return int(a.Precedence) - int(b.Precedence) })
	return all, isCut
}

// waitingOrBegun returns the jobs that may want a slot soon, by priority and age. isCut means that there are more.
func waitingOrBegun(s *fsm.State) (jobs []*fsm.Job, isCut bool) {
	for _, each := range []iter.Seq[*fsm.Job]{s.EachBegun, s.EachWaiting} {
		for j := range each {
			if len(jobs) == maxRivals {
				isCut = true
				break
			}
			jobs = append(jobs, j)
		}
	}
	slices.SortFunc(jobs, func(a, b *fsm.Job) int { return cmp.Or(b.Priority-a.Priority, a.Seq-b.Seq) })
	return slices.Compact(jobs), isCut
}

// competes reports whether a stage of another job wants the room that a stage of j needs. Work of a higher priority keeps its slot, so it
// counts even before it is ready.
func (p *placer) competes(other *fsm.Job, otherStage int, j *fsm.Job, stage int) bool {
	st := &other.Stages[otherStage]
	sharesQueue := other.Queue() == j.Queue()
	isReady := other.Grantable(otherStage) > 0 && (sharesQueue || p.State.Queues.Get(other.Queue()).Room() > 0)
	hasWorkLeft := st.State == task.StageWaiting && !other.IsCleanup(otherStage) || st.State == task.StageOpen && other.NextReady(otherStage, 0) >= 0
	isUrgent := other.Priority > j.Priority && hasWorkLeft
	spec, otherSpec := &j.Spec.Stages[stage], &other.Spec.Stages[otherStage]
	if !isReady && !isUrgent || spec.Resources.NoSlot || otherSpec.Resources.NoSlot {
		return false
	}
	machines := p.wantedMachines(other, otherStage)
	if p.State.Queues.Get(j.Queue()).Room() == 0 {
		return sharesQueue && len(machines) > 0
	}
	waitsForGPU := roomKindOf(otherSpec) == aGPU && roomKindOf(spec) != aGPU
	mustLeaveRoom := asksForRoom(spec) && !asksForRoom(otherSpec) && p.rankOf(other, otherStage) == p.rankOf(j, stage)
	own := p.wantedMachines(j, stage)
	isContested := func(m *member) bool {
		isHeldUp := waitsForGPU && m.info.Slots > 1 && m.choose(otherSpec.Resources, nil).missing > 0
		return slices.Contains(own, m) && !isHeldUp
	}
	return !mustLeaveRoom && slices.ContainsFunc(machines, isContested)
}

// wantedMachines returns the available machines on which a stage may start a shard.
func (p *placer) wantedMachines(j *fsm.Job, stage int) (machines []*member) {
	pins := j.Stages[stage].Pins
	for _, m := range p.fitOf(j.Queue(), &j.Spec.Stages[stage]).candidates {
		own := slices.Index(pins, m.id)
		hasOwnShard := own >= 0 && j.NextReady(stage, own) == own
		if len(pins) == 0 || hasOwnShard {
			machines = append(machines, m.member)
		}
	}
	return machines
}

func (p *placer) precedence(other *fsm.Job, otherStage int, j *fsm.Job, stage int) Precedence {
	own, theirs := p.rankOf(j, stage), p.rankOf(other, otherStage)
	sharesLock := other.Queue() == j.Queue() && p.State.Queues.Get(j.Queue()).IsLock()
	isOlder := other.Seq < j.Seq
	switch {
	case theirs < own:
		return notAhead
	case theirs > own && theirs == cleanupRank:
		return ByCleanup
	case theirs > own:
		return ByPriority
	case sharesLock && isOlder:
		return ByLock
	case sharesLock, other.Active() > j.Active():
		return notAhead
	case other.Active() < j.Active():
		return ByFewerTasks
	case j.Active() == 0 && other.Person() != j.Person() && own != cleanupRank:
		return ByTakingTurns
	case isOlder:
		return ByAge
	}
	return notAhead
}
