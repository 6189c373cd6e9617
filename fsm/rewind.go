package fsm

import (
	"slices"
	"strings"

	"lanjobs/task"
)

// When the wall clock is set back, the schedules go back with it (walltime.go), because the clock may have been ahead. But the new time may
// be the wrong one, as after a boot with an old date. The clock then jumps forward again later, and this file restores the schedules.
// Otherwise they would catch up on times at which they were paused, had other times or did not exist.

// rewinding is the level that Cluster.Rewind needs.
var rewinding = task.Feature{Level: 8}

// Rewind remembers the schedules from before the wall clock went back. It is never modified.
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

// rememberSchedules stores a Rewind after the wall clock has gone back from the time from. Call it before the schedules go back too.
func (s *State) rememberSchedules(from int64) {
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

// beganAfter reports whether a schedule is known to have been created, changed or resumed after a time. It has missed no run before that.
func (sc *Schedule) beganAfter(wall int64) bool {
	hasRunSince := sc.LastNominal != ""
	return sc.Created > wall || !hasRunSince && sc.LastDue > wall
}

// maxBehind is how long a wall clock may stay at an old date. After that, the old date is accepted as correct.
const maxBehind = 30 * task.Day

// isStillBehind reports whether a reading of the wall clock is still before r.From, and has not been so for maxBehind.
func (r *Rewind) isStillBehind(wall int64) bool {
	return wall < r.From && task.Millis(wall-r.To) < maxBehind
}

// Returns reports whether the wall clock has jumped forward since the last Raft entry, to the time from which it once went back or beyond.
// If so, schedules wait until a new entry records the change.
func (s *State) Returns(wall int64, elapsed task.Millis) bool {
	r := s.Cluster.Rewind
	return r != nil && wall >= r.From && task.Millis(wall-s.Wall)-elapsed > ClockStep
}

// restoreSchedules undoes the step back of the schedules, after the wall clock has returned by a jump of the given size.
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
