package worker

import (
	"lanjobs/task"
	"lanjobs/transport"
)

// extendLimits passes longer time limits, which the leader sends after an update of a job, on to the runner. It reports whether any limit was
// new.
func (s *shared) extendLimits(all []transport.AttemptLimits) (changed bool) {
	for _, sent := range all {
		if a := s.leases.mergeLimits(sent); a != nil {
			s.forwardLimits(a)
			changed = true
		}
	}
	return changed
}

// forwardLimits gives the runner the time limits of an attempt, if the leader has sent any. The runner does not know an attempt before its
// start, so the starter calls it too.
func (s *shared) forwardLimits(a *attempt) {
	if limits := s.leases.limitsOf(a); limits != nil {
		s.cfg.Runner.Lengthen(a.Execution(), *limits)
	}
}

// mergeLimits merges time limits from the leader into those stored for an attempt, keeping the longer of each, and returns the attempt. It
// returns nil if the node has no such attempt, or if no limit has changed.
func (l *leaseTable) mergeLimits(sent transport.AttemptLimits) *attempt {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.attempts[sent.Fence]
	if a == nil {
		return nil
	}
	if a.limits != nil { // the replies to a poll and to a renewal may overtake each other
		sent.Limits = sent.Limits.Longer(*a.limits)
		if sent.Limits == *a.limits {
			return nil
		}
	}
	a.limits = &sent.Limits
	return a
}

// limitsOf returns the time limits that the leader has sent for an attempt, or nil if it has sent none.
func (l *leaseTable) limitsOf(a *attempt) *task.TimeLimits {
	l.mu.Lock()
	defer l.mu.Unlock()
	return a.limits
}
