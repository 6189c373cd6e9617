package transfer

import (
	"context"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

const (
	// slowSourceFor is how long a machine is avoided after a slow download from it.
	slowSourceFor = 10 * time.Minute
	// headStart is how long a download waits for the answer of a machine that is not slow.
	headStart = 200 * time.Millisecond
)

// sources finds the machines to download from.
type sources struct {
	*cluster
	slowUntil sync.Map // task.NodeID to a time of Clock.Awake
}

// note learns from what this machine has received during a download from a source.
func (s *sources) note(id task.NodeID, received flow) {
	switch rate := received.rate(); {
	case rate >= slowRate:
		s.slowUntil.Delete(id)
	case received.bytes >= tellingBytes:
		s.slowUntil.Store(id, s.Clock.Awake()+slowSourceFor)
	}
}

func (s *sources) isSlow(id task.NodeID) bool {
	until, ok := s.slowUntil.Load(id)
	return ok && s.Clock.Awake() < until.(time.Duration)
}

// find asks who has some files, until a machine that is not busy has the first one. For large files, slow machines are asked last.
func (s *sources) find(ctx context.Context, files []task.File, busy map[task.NodeID]bool) holdings {
	q := transport.HaveRequest{Sums: task.Sums(files)}
	enough := func(h holdings) bool {
		return slices.ContainsFunc(h.of(files[0].Sum), func(id task.NodeID) bool { return !busy[id] })
	}
	all := s.Others()
	if task.TotalSize(files) >= tellingBytes && slices.ContainsFunc(all, s.isSlow) {
		soon, cancel := transport.WithTimeout(ctx, s.Clock, headStart)
		defer cancel()
		if found := s.survey(soon, slices.DeleteFunc(slices.Clone(all), s.isSlow), q, enough); enough(found) {
			return found
		}
	}
	return s.survey(ctx, all, q, enough)
}
