package worker

import (
	"lanjobs/task"
	"lanjobs/transport"
)

// stopper executes the stop orders that type leases returns.
type stopper struct {
	cfg      *Config
	signals  *signals
	leases   *leases
	reporter *reporter
}

// do passes stops on to the runner, and reports the attempts that ended without a process.
func (s *stopper) do(stops []stopOrder, ends []task.Report) {
	for _, o := range stops {
		s.cfg.Log.Info("attempt stopped", "token", o.token, "reason", o.reason, "grace", o.grace.Duration())
		s.cfg.Runner.Stop(o.execution, o.reason, o.grace)
	}
	s.reporter.finish(ends...)
}

// halt stops the attempts that match and returns how many it stopped and how many ended without a process.
func (s *stopper) halt(match func(*attempt) bool, reason task.StopReason, grace func(*attempt) task.Millis) (stopped, ended int) {
	stops, ends := s.leases.halt(match, reason, grace, s.cfg.Clock.Boot())
	if reason == task.StopSleep {
		for i := range ends {
			ends[i].Outcome.Message = task.WentToSleep
		}
	}
	s.do(stops, ends)
	return len(stops), len(ends)
}

// obey follows the leader's stop orders and reports whether any was new.
func (s *stopper) obey(orders []transport.StopOrder) (news bool) {
	for _, o := range orders {
		stopped, ended := s.halt(func(a *attempt) bool { return a.Token == o.Token }, o.Reason, func(*attempt) task.Millis { return o.Grace })
		news = news || stopped+ended > 0
	}
	return news
}

// lose kills or drops an attempt because the leader rejected its lease token.
func (s *stopper) lose(t task.Token) {
	s.halt(func(a *attempt) bool { return a.Token == t }, task.StopFenced, nil)
	s.signals.start.send()
	s.signals.changed.Ring()
}

// ownGrace is the stop grace that the attempt's stage asks for.
func ownGrace(a *attempt) task.Millis { return a.terms.StopGrace }
