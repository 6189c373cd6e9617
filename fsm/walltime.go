package fsm

import (
	"cmp"
	"slices"

	"lanjobs/task"
)

// Every entry carries the leader's wall clock and the time elapsed under a leader since the previous entry. If the wall clock advanced
// further than that, either it was set or the cluster had no leader. The ledger cannot tell which, so it records the jump. If the clock is
// later set back, the ledger undoes the schedule decisions made since the jump, so that no run is lost. Runs that happened too early are
// not repeated (Schedule.Done).

// ClockStep is the smallest unexplained change of the wall clock that counts as a jump. It is longer than an election.
const ClockStep = 10 * task.Second

// maxSteps limits how many clock jumps are remembered. The oldest is dropped first.
const maxSteps = 32

// clockStep is a forward jump of the wall clock between two entries. Times are Unix milliseconds.
type clockStep struct {
	From, To int64       // wall clock before and after the jump
	By       task.Millis // size of the jump, excluding normally elapsed time
}

// setWall records the wall clock of an entry and detects jumps. led is the time elapsed under a leader since the previous entry.
func (s *State) setWall(wall int64, led task.Millis) {
	before, moved, back := s.Wall, task.Millis(wall-s.Wall)-led, s.WentBack(wall, led)
	s.Wall = wall
	switch {
	case moved > ClockStep:
		s.steps = appendBounded(s.steps, clockStep{From: before, To: wall, By: moved}, maxSteps)
	case back && len(s.steps) > 0: // with no earlier jump the clock only drifted, and there is nothing to undo
		s.stepBack(-moved)
	}
}

// WentBack reports whether the wall clock has been set back since the last entry. Schedules then wait until an entry has recorded that.
func (s *State) WentBack(wall int64, led task.Millis) bool {
	return task.Millis(s.Wall-wall)+led > ClockStep
}

// stepBack undoes the schedule decisions made while the clock was wrong. by is how far ahead it was.
func (s *State) stepBack(by task.Millis) {
	steps := slices.Clone(s.steps)
	var wrong, right int64 // the first wrong reading of the wall clock, and the last correct one
	for left := by; left > ClockStep && len(steps) > 0; {
		last := steps[len(steps)-1]
		steps = steps[:len(steps)-1]
		undone := min(left, last.By)
		left -= undone
		wrong, right = last.To, last.From
		if rest := last.By - undone; rest > ClockStep { // this part of the jump was real time without a leader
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
		sc = s.Schedules.write(i)
		if sc.Created > s.Wall {
			sc.Created -= int64(roundToInterval(by, sc.Spec.Schedule.Every))
		}
		sc.LastDue, sc.LastNominal = max(right, sc.Created), ""
		if wrong < s.Wall { // runs due in this period were already decided, just too early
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

// maxSpans bounds Schedule.Done. Above the limit, the two oldest spans are merged.
const maxSpans = 16

// ran records that the run planned for due has started. It extends the period that ends at the previous run, unless runs in between were
// dropped.
func (sc *Schedule) ran(before, due int64, between bool) {
	from := due
	if !between && slices.ContainsFunc(sc.Done, func(d Span) bool { return d.To == before }) {
		from = before
	}
	sc.addDone(Span{from, due})
}

// addDone adds a period whose planned times must not run again.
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
