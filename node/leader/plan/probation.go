package plan

import (
	"lanjobs/fsm"
	"lanjobs/task"
)

// This file is a circuit breaker for each machine and stage. A plain exit 1 may be due to the item, the job or the machine. It counts as an
// attempt, because the task has run. But a broken machine fails fast, so it always has a free slot, and would fail most items of the list. So a
// machine that keeps failing in a stage is on probation while another may do better.

const (
	// resultsWait is how long a machine with few failures waits for the first results of the others.
	resultsWait = 30 * task.Second
	// startWait is how long machines that are full of other work have to start the stage. A job that works nowhere must fail soon.
	startWait = task.Minute
	// firstPause is the shortest pause after a streak of failures.
	firstPause = task.Second
)

// probation says that a machine gets no shard of a stage before pausedUntil, and from then on one at a time. The zero value means that the
// machine works as usual.
type probation struct {
	active      bool
	pausedUntil task.Instant
}

// pauseUntil returns a probation that gives the machine no shard before at.
func pauseUntil(at task.Instant) probation { return probation{active: true, pausedUntil: at} }

// probation returns the probation of the machine in the stage.
func (s trackRecord) probation() probation {
	switch {
	case s.onStreak:
		return s.probationAfterStreak()
	case s.onlyFailed && !s.job.Spec.Stages[s.stage].Broadcast:
		return s.probationWithoutSuccess()
	}
	return probation{}
}

// probationWithoutSuccess returns the probation of a machine that has only failed in the stage. It depends on how far the other machines have come
// with the stage.
func (s trackRecord) probationWithoutSuccess() (p probation) {
	f := s.failures
	if healthy := s.running(s.job, s.stage, s.node, healthyAge(f)); 2*healthy >= f.OfTask {
		return probation{}
	}
	// Each further try may cost an item, so they become rarer.
	nextTry := f.Last.Add(max(task.MillisOf(MissingFor), 3*f.Last.Sub(f.First)))
	mustStartBy := f.First.Add(startWait)
	fewFailures := f.OfTask < minFailures
	oneAtATime := probation{active: true}

	switch others := s.bestProgress(); {
	case others == hasSucceeded && s.isBroken:
		p = pauseUntil(nextTry)
		if since, idle := s.idleForFiles(s.job, s.stage); idle {
			p = pauseUntil(min(nextTry, since.Add(resultsWait)))
		}
	case others == cannotTry: // no machine could do better
	case s.State.Queues.Get(s.job.Queue()).Balance.Fixed(): // no other machine would get its shards
	case others == hasSucceeded: // bad items may still explain the failures
		p = oneAtATime
	case others == isTrying && fewFailures:
		p = pauseUntil(f.Last.Add(resultsWait))
	case others == isTrying:
		p = pauseUntil(nextTry)
	case s.Now >= mustStartBy: // the others have had their time to start
	case fewFailures:
		p = oneAtATime
	default:
		p = pauseUntil(mustStartBy)
	}
	return p
}

// probationAfterStreak returns the probation of a machine that has succeeded and then failed repeatedly, for example because its disk has filled
// up. A row of bad items looks the same and is more common, so the pause begins briefly and backs off. It applies only while another machine
// without a streak works on the stage, or may soon.
func (s trackRecord) probationAfterStreak() (p probation) {
	st := &s.job.Stages[s.stage]
	f := s.failures
	olderThanFailure := s.running(s.job, s.stage, s.node, s.Now.Sub(f.Last)+1)
	if s.running(s.job, s.stage, s.node, healthyAge(f)) > olderThanFailure {
		return probation{}
	}
	pause := max(firstPause, 3*f.Last.Sub(f.Streak.Since))
	nextTry := f.Last.Add(min(pause, task.MillisOf(MissingFor)))
	for _, m := range s.members() {
		switch other, mustStartBy := s.of(m), st.ShareOf(m.id).Ended.Add(startWait); {
		case other.onStreak, other.onlyFailed:
		case s.running(s.job, s.stage, m.id, 0) > 0:
			return pauseUntil(nextTry)
		case mustStartBy > s.Now && other.failedFor == nil && other.canWork(m):
			p = pauseUntil(max(p.pausedUntil, min(nextTry, mustStartBy)))
		}
	}
	return p
}

// progress says how far a machine is from showing that a stage works.
type progress uint8

const (
	cannotTry     progress = iota
	hasNotStarted          // it could run the stage
	isTrying               // it runs its first shards
	hasSucceeded           // the stage waits for it even while it is away
)

// bestProgress returns the progress of the machine that has come furthest with the stage.
func (s trackRecord) bestProgress() (best progress) {
	st := &s.job.Stages[s.stage]
	for _, m := range s.members() {
		switch other := s.of(m); {
		case st.ShareOf(m.id).Succeeded > 0:
			return hasSucceeded
		case other.onlyFailed, other.failedFor != nil, !other.canWork(m):
		case s.running(s.job, s.stage, m.id, 0) > 0:
			best = max(best, isTrying)
		default:
			best = max(best, hasNotStarted)
		}
	}
	return best
}

// healthyAge returns a run time that is well above the longest after which the machine's tasks have failed. A task that has run so long suggests
// that the machine works, long before the task succeeds.
func healthyAge(f fsm.Failures) task.Millis { return 2*f.Longest + 5*task.Second }

// running counts the leases of a stage that a machine has held for at least some time.
func (v *View) running(j *fsm.Job, stage int, node task.NodeID, atLeast task.Millis) (n int) {
	for _, l := range v.State.Leases.Of(node) {
		if l.Seq == j.Seq && l.Ref.Stage == stage && v.Now.Sub(j.Shard(stage, l.Ref.Shard).Granted) >= atLeast {
			n++
		}
	}
	return n
}
