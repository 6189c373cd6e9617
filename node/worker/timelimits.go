package worker

import (
	"lanjobs/task"
	"lanjobs/transport"
)

// lengthen passes the time limits that the leader has sent on to the runner, and reports whether any was new.
func (s *shared) lengthen(all []transport.AttemptLimits) (news bool) {
	for _, sent := range all {
		if a := s.leases.noteLimits(sent); a != nil {
			s.passLimits(a)
			news = true
		}
	}
	return news
}

// passLimits gives the runner the time limits of an attempt, if the leader has sent any. The runner does not know an attempt before its
// start, so the starter calls it too.
func (s *shared) passLimits(a *attempt) {
	if limits := s.leases.limitsOf(a); limits != nil {
		s.cfg.Runner.Lengthen(a.Execution(), *limits)
	}
}

// noteLimits stores the time limits of an attempt, and returns the attempt. It returns nil if the node does not hold it, or knows them already.
func (l *leases) noteLimits(sent transport.AttemptLimits) *attempt {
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

func (l *leases) limitsOf(a *attempt) *task.TimeLimits {
	l.mu.Lock()
	defer l.mu.Unlock()
	return a.limits
}
