package fsm

import (
	"cmp"
	"slices"
	"strings"

	"lanjobs/task"
)

// This file protects schedules from a wrong wall clock. Every Raft entry carries the leader's wall clock and the measured time
// since the previous entry. If the wall clock advanced by more than the measured time, somebody set it or the cluster had no
// leader. Both cases are recorded as a jump. If the clock is later set back, schedules return to the time before the jump, so
// that no run is lost. Runs that started too early are not repeated (Schedule.Done). Rewind deals with a clock that was set back wrongly.

// ClockStep is the smallest unexplained change of the wall clock that counts as a jump. It is longer than an election.
const ClockStep = 10 * task.Second

// maxSteps limits how many clock jumps are remembered. The oldest is dropped first.
const maxSteps = 32

// clockStep is a forward jump of the wall clock between two Raft entries. Times are Unix milliseconds.
type clockStep struct {
	From, To int64       // wall clock before and after the jump
	By       task.Millis // size of the jump, excluding normally elapsed time
}

// setWall records the wall clock time of a Raft entry and detects clock jumps. elapsed is the time that the leader measured since the
// previous entry.
func (s *State) setWall(wall int64, elapsed task.Millis) {
	before := s.Wall
	moved := task.Millis(wall-s.Wall) - elapsed
	back := s.ClockWentBack(wall, elapsed)
	returns := s.ClockReturned(wall, elapsed)
	s.Wall = wall
	if returns {
		s.restoreSchedules(moved)
	}
	if r := s.Cluster.Rewind; r != nil && !r.isStillBehind(wall) {
		s.Cluster.Rewind = nil
	}
	switch {
	case moved > ClockStep:
		s.steps = appendBounded(s.steps, clockStep{From: before, To: wall, By: moved}, maxSteps)
	case back && len(s.steps) > 0: // without an earlier forward jump, setting the clock back only corrects drift
		s.saveRewind(before)
		s.rewindSchedules(-moved)
	}
}

// ClockWentBack reports whether the wall clock has been set back by more than ClockStep since the last log entry. wall is its current reading, and
// elapsed the measured time since that entry. If so, schedules wait until a new entry records the change.
func (s *State) ClockWentBack(wall int64, elapsed task.Millis) bool {
	return task.Millis(s.Wall-wall)+elapsed > ClockStep
}

// rewindSchedules moves the schedules' LastDue back after a wall clock that was ahead has been corrected by the duration by. It undoes the
// recorded forward jumps, newest first, so that the runs which those jumps skipped can still start.
func (s *State) rewindSchedules(by task.Millis) {
	steps := slices.Clone(s.steps)
	var wrong, right int64 // the first wrong reading of the wall clock, and the last correct one
	for left := by; left > ClockStep && len(steps) > 0; {
		last := steps[len(steps)-1]
		steps = steps[:len(steps)-1]
		undone := min(left, last.By)
		left -= undone
		wrong, right = last.To, last.From
		if rest := last.By - undone; rest > ClockStep { // the rest of the clock jump was no error: that time passed while there was no leader
			if rest > undone {
				right += int64(rest) // do not reconsider runs that were missed while the cluster had no leader
			}
			steps = append(steps, clockStep{From: last.From, To: last.To - int64(undone), By: rest})
			break
		}
	}
	s.steps = steps
	for i, sc := range s.Schedules.list {
		if sc.LastDue <= right {
			continue
		}
		if sc.LastDue > s.Wall {
			s.emit(task.Event{Kind: task.EventScheduleSet, JobName: sc.Name, To: "set back", Reason: "the clock was " + by.Duration().String() + " ahead"})
		}
		hasNoPast := s.Cluster.Rewind != nil && sc.beganAfter(s.Wall)
		sc = s.Schedules.write(i)
		if sc.Created > s.Wall {
			sc.Created -= int64(roundToInterval(by, sc.Spec.Schedule.Every))
		}
		sc.LastDue, sc.LastNominal = max(right, sc.Created), ""
		if hasNoPast {
			sc.LastDue = s.Wall
		}
		if wrong < s.Wall { // the runs of this period were already started or skipped while the clock was ahead
			sc.addDone(Span{wrong + 1, s.Wall})
		}
	}
}

// roundToInterval rounds a clock correction up to a multiple of a schedule's interval, so that the runs keep their timing. A correction shorter
// than the interval is unchanged.
func roundToInterval(by, every task.Millis) task.Millis {
	if every <= 0 || by < every {
		return by
	}
	return (by + every - 1) / every * every
}

// Span is a stretch of time, both ends included, in Unix milliseconds.
type Span struct{ From, To int64 }

// maxSpans limits how many periods of completed runs a schedule remembers. Above the limit, the two oldest periods are merged.
const maxSpans = 16

// recordRun adds the run planned for the time due to the intervals in Done, so that it is never repeated. It extends the interval that ends at
// before, the time of the previous run. If runs between the two were dropped (between), it starts a new interval.
func (sc *Schedule) recordRun(before, due int64, between bool) {
	from := due
	if !between && slices.ContainsFunc(sc.Done, func(d Span) bool { return d.To == before }) {
		from = before
	}
	sc.addDone(Span{from, due})
}

// addDone adds a period to Done, the periods whose runs must not be repeated, and merges it with those that it overlaps.
func (sc *Schedule) addDone(add Span) {
	out := make([]Span, 0, len(sc.Done)+1)
	for _, d := range sc.Done {
		if d.To < add.From || d.From > add.To {
			out = append(out, d)
			continue
		}
		add = Span{min(add.From, d.From), max(add.To, d.To)}
	}
	out = append(out, add)
	slices.SortFunc(out, func(a, b Span) int { return cmp.Compare(a.From, b.From) })
	if len(out) > maxSpans {
		out[1].From = out[0].From
		out = out[1:]
	}
	sc.Done = out
}

// DoneAt reports whether a planned time lies in a period whose runs have already happened, and returns that period.
func (sc *Schedule) DoneAt(due int64) (Span, bool) {
	if i := slices.IndexFunc(sc.Done, func(d Span) bool { return d.From <= due && due <= d.To }); i >= 0 {
		return sc.Done[i], true
	}
	return Span{}, false
}

// rfc3339 formats Unix milliseconds like 2026-01-31T08:00:00Z. It returns "" for 0.
func rfc3339(ms int64) string {
	if ms == 0 {
		return ""
	}
	return task.Moment(ms).Time().Format("2006-01-02T15:04:05Z")
}

// Undoing a rewind: when the wall clock is set back, rewindSchedules moves the schedules back with it, because the clock may have been ahead. But
// the new time may be the wrong one, as after a boot with an old date. The clock then jumps forward again later, and restoreSchedules restores the
// schedules. Otherwise they would catch up on times at which they were paused, had other times or did not exist.

// Rewind is an undo record: the state of the schedules before the wall clock went back. It is never modified.
type Rewind struct {
	From      int64             // the wall clock before it went back, in Unix milliseconds
	To        int64             // the lowest reading since
	Schedules []rewoundSchedule // those that were not paused, sorted by name
}

// rewoundSchedule has the fields of a Schedule that go back with the clock.
type rewoundSchedule struct {
	Name, Digest     string
	Created, LastDue int64
	LastNominal      string
}

// saveRewind stores the schedules' current state in Cluster.Rewind, after the wall clock has gone back from the time from. If the clock was
// already behind, the earlier record's schedules are kept. Call it before rewindSchedules.
func (s *State) saveRewind(from int64) {
	if !s.Nodes.allHave(rewinding) {
		return
	}
	if earlier := s.Cluster.Rewind; earlier != nil && earlier.isStillBehind(from) {
		s.Cluster.Rewind = &Rewind{From: earlier.From, To: min(earlier.To, s.Wall), Schedules: earlier.Schedules}
		return
	}
	r := &Rewind{From: from, To: s.Wall}
	for _, sc := range s.Schedules.list {
		if !sc.Paused {
			r.Schedules = append(r.Schedules, rewoundSchedule{sc.Name, sc.Spec.Digest, sc.Created, sc.LastDue, sc.LastNominal})
		}
	}
	s.Cluster.Rewind = r
}

// beganAfter reports whether the schedule is known to have been created, changed or resumed after the time wall. If so, it cannot have missed a
// run before that time.
func (sc *Schedule) beganAfter(wall int64) bool {
	hasRunSince := sc.LastNominal != ""
	return sc.Created > wall || !hasRunSince && sc.LastDue > wall
}

// maxBehind is how long a wall clock may stay at an old date. After that, the old date is accepted as correct.
const maxBehind = 30 * task.Day

// isStillBehind reports whether the reading wall is still earlier than r.From, and the clock has run at the old date for less than maxBehind.
func (r *Rewind) isStillBehind(wall int64) bool {
	return wall < r.From && task.Millis(wall-r.To) < maxBehind
}

// ClockReturned reports whether a wall clock that was set back earlier has jumped forward since the last log entry, to at least the time from
// which it went back. If so, schedules wait until a new entry records the change.
func (s *State) ClockReturned(wall int64, elapsed task.Millis) bool {
	r := s.Cluster.Rewind
	return r != nil && wall >= r.From && task.Millis(wall-s.Wall)-elapsed > ClockStep
}

// restoreSchedules undoes rewindSchedules from Cluster.Rewind, after the wall clock has returned by a forward jump of the given size.
func (s *State) restoreSchedules(jump task.Millis) {
	r := s.Cluster.Rewind
	before := r.Schedules
	wasBehind := min(int64(jump), 2*(r.From-r.To)) // a jump that is far longer than the step back is mostly time without a leader
	for i, sc := range s.Schedules.list {
		k, found := slices.BinarySearchFunc(before, sc.Name, func(old rewoundSchedule, name string) int { return strings.Compare(old.Name, name) })
		isUnchanged := found && before[k].Digest == sc.Spec.Digest
		sc = s.Schedules.write(i)
		if !isUnchanged { // it was created, changed or resumed at the old date
			sc.LastDue = max(sc.LastDue, min(sc.LastDue+wasBehind, s.Wall))
			sc.LastNominal = ""
			continue
		}
		sc.Created = before[k].Created
		if before[k].LastDue > sc.LastDue {
			sc.LastDue, sc.LastNominal = before[k].LastDue, before[k].LastNominal
		}
	}
}
