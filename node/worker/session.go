package worker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// session is the node's conversation with the leader: it registers, and then asks for work by one long poll after the other. It also polls
// when no slot is free, so that the leader can always send orders.
type session struct {
	cfg      *Config
	signals  *signals
	link     *link
	leases   *leases
	reporter *reporter
	stopper  *stopper
	specs    *specs
	copier   *logCopier
}

func (s *session) run(ctx context.Context) {
	wait, pace := sessionBackoff(), paceBackoff()
	for ctx.Err() == nil {
		if s.link.rest() {
			s.signals.changed.Ring()
			s.signals.await(ctx, func() bool { return !s.link.rest() })
			continue
		}
		found := s.signals.leader.Changed() // before the call, so that a leader found during the call is not missed
		if s.link.mustRegister() || s.link.slept(sleepCount(s.cfg.Clock)) > 0 {
			if err := s.register(ctx); err != nil {
				pause(ctx, s.cfg.Clock, wait.next(), found)
				continue
			}
			wait.reset()
		}
		news, err := s.poll(ctx)
		switch {
		case errors.Is(err, errAskAgain):
		case err != nil:
			pause(ctx, s.cfg.Clock, wait.next(), found)
		case !news:
			// Pause after an early answer without news, such as repeated orders. Otherwise worker and leader would poll in a busy loop.
			wait.reset()
			pause(ctx, s.cfg.Clock, pace.next(), found)
		default:
			wait.reset()
			pace.reset()
		}
	}
}

// register sends the node's info and leases to the leader. It kills the attempts whose leases are no longer valid.
func (s *session) register(ctx context.Context) error {
	info := s.cfg.NodeInfo()
	s.leases.setSlots(info.Slots)
	held, count := s.reporter.known(), sleepCount(s.cfg.Clock)
	req := &transport.RegisterRequest{Info: info, Incarnation: s.cfg.Incarnation, Held: held, Load: s.cfg.Load(), Slept: task.MillisOf(s.link.slept(count))}
	var reply *transport.RegisterReply
	err := within(ctx, s.cfg.Clock, registerTime, func(ctx context.Context) (err error) {
		reply, err = s.cfg.Control.Register(ctx, req)
		return err
	})
	s.link.heard(err, s.cfg.Clock.Boot(), s.cfg.Log)
	if err != nil {
		return fmt.Errorf("register: %w", err)
	}
	stops := s.leases.registered(held, reply.Keep, s.cfg.Clock.Boot())
	s.link.answered(count, true)
	s.cfg.Log.Info("registered", "incarnation", s.cfg.Incarnation, "held", len(held), "kept", len(reply.Keep), "slept", req.Slept.Duration())
	s.stopper.do(stops, nil)
	s.signals.renew.send()
	s.signals.start.send()
	s.signals.report.send()
	s.signals.changed.Ring()
	return nil
}

// poll sends one poll. news reports whether the answer changed anything or the poll was parked for its full time.
func (s *session) poll(ctx context.Context) (news bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	holding, load, clock := s.reporter.known(), s.cfg.Load(), s.cfg.Clock
	backup, refused := s.copier.backup()
	s.link.setPoll(cancel) // before computing the offer, so that any later change cancels the poll
	want, hold := s.leases.offer(clock.Boot())
	req := &transport.PollRequest{Incarnation: s.cfg.Incarnation, Want: want, Hold: hold, Holding: holding, Load: load, LogBackup: backup, LogsRefused: refused}
	var reply *transport.PollReply
	// First leases count from this moment, which is before the request is sent and so before any grant.
	sent, count := clock.Boot(), sleepCount(clock)
	err = within(ctx, clock, hold.Duration()+pollMargin, func(ctx context.Context) (err error) {
		reply, err = s.cfg.Control.Poll(ctx, req)
		return err
	})
	s.link.setPoll(nil)
	switch {
	case err != nil && errors.Is(context.Cause(ctx), errAskAgain):
		return false, errAskAgain
	case err != nil && ctx.Err() != nil:
		return false, err // the worker ends
	}
	s.link.heard(err, clock.Boot(), s.cfg.Log)
	if err != nil {
		return false, err
	}
	s.link.answered(count, false)
	now := clock.Boot()
	if reply.Unregistered {
		s.link.unregister()
		return false, nil // pause, to avoid a busy loop if the leader keeps asking for a registration
	}
	s.copier.setBackup(reply.LogBackup)
	for _, spec := range reply.Specs {
		s.specs.put(spec.Digest, spec.JSON)
	}
	taken, left, declined := s.leases.admit(reply.Assignments, sent, now, s.reporter.outbox.has)
	obeyed := s.stopper.obey(reply.Orders) // between admit and the start: an order may concern a new assignment
	s.reporter.finish(declined...)
	if left > 0 {
		s.cfg.Log.Warn("more work than slots", "left", left)
	}
	s.signals.start.send()
	return obeyed || now.Sub(sent) >= hold.Duration()/2 || taken+len(declined) > 0, nil
}

// sleeps tells the leader that the machine is going to sleep, and retries until it answers. If it never does, it later finds the node
// silent.
func (s *session) sleeps(ctx context.Context) error {
	wait := backoff{first: 20 * time.Millisecond, limit: 200 * time.Millisecond}
	for {
		found := s.signals.leader.Changed()
		req := &transport.SleepRequest{Incarnation: s.cfg.Incarnation, Holding: s.reporter.known()}
		err := s.cfg.Control.Do(ctx, transport.MethodSleep, req, &transport.Ack{})
		if err == nil || !retryable(err) {
			return err
		}
		if !pause(ctx, s.cfg.Clock, wait.next(), found) {
			return fmt.Errorf("tell the leader of the sleep: %w", err)
		}
	}
}
