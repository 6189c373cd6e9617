package plan

import (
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
	looked := 0
	for other := range p.State.EachWaiting {
		looked++
		if looked > maxRivals {
			isCut = true
			break
		}
		why := notAhead
		for i := range other.Stages {
			if other != j && other.Grantable(i) > 0 && p.competes(other, i, j, stage) {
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

// competes reports whether a ready stage of another job waits for the room that a stage of j needs.
func (p *placer) competes(other *fsm.Job, otherStage int, j *fsm.Job, stage int) bool {
	spec, otherSpec := &j.Spec.Stages[stage], &other.Spec.Stages[otherStage]
	machines := p.fitOf(other.Queue(), otherSpec).candidates
	if spec.Resources.NoSlot || otherSpec.Resources.NoSlot || len(machines) == 0 {
		return false
	}
	if p.State.Queues.Get(j.Queue()).Room() == 0 || p.State.Queues.Get(other.Queue()).Room() == 0 {
		return other.Queue() == j.Queue()
	}
	own := p.fitOf(j.Queue(), spec)
	return slices.ContainsFunc(machines, func(m candidate) bool { return own.has(m.member) })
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
