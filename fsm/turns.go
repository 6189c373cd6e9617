package fsm

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file makes the retries of a schedule's runs take turns with its other runs. Take a backup that stops a service, copies its files and
// starts it again: the cleanup of a retry would start the service while the other run still copies. See "a retry is a run" in
// cli/tests/rules/LAWS.md.

var (
	// retriesObeyOverlap is the feature that a finished run of a schedule is not retried beside another run.
	retriesObeyOverlap = task.Feature{Level: 9}
	// retriesWait is the feature that such a retry waits for its turn. Without it, the retry is refused.
	retriesWait = task.Feature{Key: "a retry that waits for its turn", Level: 10}
)

// Turn says how far a retry has got that could not start at once.
type Turn uint8

// The values of Turn.
const (
	NoTurn      Turn = iota // the job has ended, or did not have to wait
	TurnAwaited             // it starts no shard, and does not count as a run of its schedule
	TurnOwed                // like TurnAwaited, but a due run has overtaken it, and no further run may do so
	TurnTaken               // it has waited, and runs now
)

// AwaitsTurn reports whether the job is a retry that waits for another run of its schedule to end.
func (j *Job) AwaitsTurn() bool { return j.Turn == TurnAwaited || j.Turn == TurnOwed }

// IsHeld reports whether the job starts no shard, because it is paused or awaits its turn.
func (j *Job) IsHeld() bool { return j.Paused || j.AwaitsTurn() }

// CurrentRun returns the oldest unfinished run of a schedule that does not await its turn, or "".
func (s *State) CurrentRun(schedule string) task.JobID {
	runs := s.Schedules.runs[schedule]
	if len(runs) == 0 {
		return ""
	}
	return s.Jobs.BySeq(runs[0]).ID
}

// turnOfRetry returns the Turn with which a retry of a job begins, or an error if it would have to wait and the cluster cannot store that.
// A retry replaces no run, because it is older than the one that it would cancel.
func (s *State) turnOfRetry(j *Job) (Turn, *task.Problem) {
	if !j.State.Final() {
		return j.Turn, nil
	}
	sc, other := s.Schedules.Get(j.Schedule), s.CurrentRun(j.Schedule)
	mayOverlap := sc == nil || sc.Spec.Schedule.Overlap == task.OverlapAllow
	switch {
	case other == "" || mayOverlap || !s.Nodes.allHave(retriesObeyOverlap):
		return NoTurn, nil
	case s.Nodes.allHave(retriesWait):
		return TurnAwaited, nil
	}
	hint := "Repeat the retry when that run has ended. Once all machines are upgraded, it waits by itself. To follow the run: " + paste.Command("lanjobs logs %s -f", other)
	return NoTurn, problemf(task.ErrConflict, hint,
		"job %s cannot be retried now, because run %s of schedule %s has not finished (overlap: %s)", j.ID, other, j.Schedule, sc.Spec.Schedule.Overlap)
}

// firstRetry returns the retry of a schedule that starts next, or nil. It is the oldest run, so that later results replace earlier ones.
// One that is paused lets the others pass, because it would hold its turn until somebody resumes it.
func (s *State) firstRetry(schedule string) *Job {
	for _, seq := range s.Schedules.retries[schedule] {
		if j := s.Jobs.BySeq(seq); !j.Paused {
			return j
		}
	}
	return nil
}

// overtakeRetry notes that a run starts before the retries that wait. Otherwise runs that follow each other without a gap would keep them
// waiting for ever.
func (s *State) overtakeRetry(schedule string) {
	first := s.firstRetry(schedule)
	if first != nil {
		s.edit(first.Seq).j.Turn = TurnOwed
	}
}

// startOwedRetry starts the first retry of a schedule if it has been overtaken, and no run is left.
func (s *State) startOwedRetry(schedule string) {
	first := s.firstRetry(schedule)
	if first != nil && first.Turn == TurnOwed && s.CurrentRun(schedule) == "" {
		s.edit(first.Seq).takeTurn()
	}
}

// startRetries starts the first retry of a schedule if no run is left, or all of them if its runs may overlap by now. Those of a removed
// schedule go on taking turns.
func (s *State) startRetries(schedule string) {
	sc := s.Schedules.Get(schedule)
	mayOverlap := sc != nil && sc.Spec.Schedule.Overlap == task.OverlapAllow
	for s.firstRetry(schedule) != nil && (mayOverlap || s.CurrentRun(schedule) == "") {
		s.edit(s.firstRetry(schedule).Seq).takeTurn()
	}
}

// takeTurn starts a retry that has waited. Its deadline and the waiting time of its shards count from now.
func (e jobEdit) takeTurn() {
	e.s.Schedules.listOf(e.j).remove(e.j)
	e.j.Turn = TurnTaken
	e.s.Schedules.listOf(e.j).add(e.j)
	for i := range e.j.Stages {
		if e.j.Stages[i].State == task.StageOpen {
			e.j.Stages[i].Opened = e.s.Clock
		}
	}
	e.startDeadline()
	e.refreshReady()
}

// overlapNow returns what becomes of a run that is due while another has not ended. A retry that has waited runs at a time that nobody has
// chosen, so the first run that is due meanwhile is queued. It is not skipped, and does not cancel the retry.
func (s *State) overlapNow(sc *Schedule) task.Overlap {
	hasWaited := func(seq int) bool { return s.Jobs.BySeq(seq).Turn == TurnTaken }
	overlap := sc.Spec.Schedule.Overlap
	if overlap != task.OverlapAllow && sc.Waiting == nil && slices.ContainsFunc(s.Schedules.runs[sc.Name], hasWaited) {
		return task.OverlapQueue
	}
	return overlap
}
