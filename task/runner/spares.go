package runner

import (
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/endpoint"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
)

// spares passes the socket of a very short task, and its directory if that is empty, on to the next task of its job. Making and removing them takes
// longer than such a task. Both get the name of the new attempt, so nothing reaches them by the old one. A spare that nobody has taken
// goes with the other files of its attempt.
type spares struct {
	mu   sync.Mutex
	list []spare
}

type spare struct {
	job    task.JobID
	x      task.ExecutionID // the attempt that has left it
	dir    task.ExecutionID // the same, or "" if its directory cannot be used again
	socket *endpoint.Spare  // nil if it cannot be used again
}

// spareFor is how long the files of a forgotten attempt stay if it has left a spare. Its report is what brings the next grant.
const spareFor = 50 * time.Millisecond

// spareWithin is the longest run of a task whose directory is used again. A longer one gains nothing, and may have shown it to a service.
const spareWithin = task.Millis(100)

// sharesFiles reports whether an attempt may take a spare and leave one: it runs as the node's user, and its directory is only its own.
func (r *record) sharesFiles() bool {
	return r.Owner == files.Owner{} && r.Image == "" && !r.SetupRun
}

// leavesSpare reports whether an attempt has ended in a way after which its socket may be used again.
func (r *record) leavesSpare(e *guard.Exit) bool {
	return r.sharesFiles() && e.Succeeded() && len(e.Survivors) == 0 && !r.LeaveRunning && e.RunMillis < spareWithin
}

// leavesEmptyDir reports whether the directory of such an attempt may be used again too.
func (r *record) leavesEmptyDir() bool { return r.Workspace == nil && files.IsUntouched(r.Info.Dir) }

func (s *spares) put(x spare) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.list = append(s.list, x)
}

// take removes and returns a spare that matches, or the zero value.
func (s *spares) take(match func(spare) bool) (x spare) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.IndexFunc(s.list, match); i >= 0 {
		x = s.list[i]
		s.list = slices.Delete(s.list, i, i+1)
	}
	return x
}

// has reports whether a spare matches.
func (s *spares) has(match func(spare) bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.list, match)
}

// drop closes the sockets of the spares that match.
func (s *spares) drop(match func(spare) bool) {
	for x := s.take(match); x.x != ""; x = s.take(match) {
		x.socket.Close()
	}
}
