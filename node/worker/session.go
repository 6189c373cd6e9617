package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// session registers the node with the leader and then asks for work with long polls. It polls even when no slot is free, so that the leader
// can always send stop orders.
type session struct {
	*shared
	reporter *reporter
	stopper  *stopper
	specs    *specs
	copier   *logCopier
	yielder  *yielder

	watchUntil task.Boot // see watchStartsFor

	shells []string // those of the last registration; only run uses them
}

func (s *session) run(ctx context.Context) {
	wait, pace := slowBackoff(), fastBackoff()
	for ctx.Err() == nil {
		if s.link.rest() {
			s.signals.changed.Notify()
			s.signals.await(ctx, func() bool { return !s.link.rest() })
			continue
		}
		found := s.signals.leader.Changed() // subscribe first, so that an election during the call is not missed
		if s.link.mustRegister() || s.link.slept(task.TotalSleep(s.cfg.Clock)) > 0 || s.shellsHaveChanged() {
			if err := s.register(ctx); err != nil {
				async.WaitFor(ctx, s.cfg.Clock, wait.NextJittered(s.cfg.Clock), found)
				continue
			}
			wait.Reset()
		}
		news, err := s.poll(ctx)
		switch {
		case errors.Is(err, errPollRestarted):
		case err != nil:
			async.WaitFor(ctx, s.cfg.Clock, wait.NextJittered(s.cfg.Clock), found)
		case !news:
			// Back off if the leader answers a poll early with nothing new. Otherwise the worker would poll in a busy loop.
			wait.Reset()
			async.WaitFor(ctx, s.cfg.Clock, pace.NextJittered(s.cfg.Clock), found)
		default:
			wait.Reset()
			pace.Reset()
		}
	}
}

// shellsHaveChanged reports whether a shell was installed or removed since the registration. The leader chooses machines for scripts by them.
func (s *session) shellsHaveChanged() bool {
	return s.cfg.Shells != nil && !slices.Equal(s.cfg.Shells(), s.shells)
}

// register sends the node's info and leases to the leader. It kills the attempts whose leases are no longer valid.
func (s *session) register(ctx context.Context) error {
	info := s.cfg.NodeInfo()
	s.leases.setSlots(info.Slots)
	held, count := s.reporter.known(), task.TotalSleep(s.cfg.Clock)
	req := &transport.RegisterRequest{Info: info, Incarnation: s.cfg.Incarnation, Held: held, Load: s.cfg.Load(), Slept: task.MillisOf(s.link.slept(count))}
	reply, err := send(ctx, s.cfg.Clock, registerTimeout, s.cfg.Control.Register, req)
	s.link.refused.Store(err != nil && !retryable(err))
	s.link.logResult(err, s.cfg.Log)
	if err != nil {
		return fmt.Errorf("register: %w", err)
	}
	stops := s.leases.registered(held, reply.Keep, s.cfg.Clock.Boot())
	s.yielder.setRules(reply.Yield)
	s.link.answered(count, true)
	s.shells = info.Shells
	s.cfg.Log.Info("registered", "incarnation", s.cfg.Incarnation, "held", len(held), "kept", len(reply.Keep), "slept", req.Slept.Duration())
	s.stopper.do(stops, nil)
	s.signals.renew.send()
	s.signals.start.send()
	s.signals.report.send()
	s.signals.changed.Notify()
	return nil
}

// poll sends one long poll for work and applies the response. news is false if the leader answered early with nothing new.
func (s *session) poll(ctx context.Context) (news bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	holding := s.reporter.known()
	load := s.cfg.Load()
	clock := s.cfg.Clock
	backup, refused := s.copier.backup()
	s.link.cancelPoll.Store(&cancel) // do this before counting the slots, so that any later change cancels the poll
	want, hold := s.leases.offer(clock.Boot())
	timeout := hold.Duration() + pollMargin
	if len(holding) > 0 && s.watchesStarts() {
		hold = min(hold, startHold)
	}
	req := &transport.PollRequest{Incarnation: s.cfg.Incarnation, Want: want, Hold: hold, Holding: holding, Load: load, LogBackup: backup, LogsRefused: refused,
		Yield: s.yielder.report.Load()}
	// Measure new leases from before the request is sent, so that they expire on this node before they expire at the leader.
	sent, count := clock.Boot(), task.TotalSleep(clock)
	reply, err := send(ctx, clock, timeout, s.cfg.Control.Poll, req)
	switch {
	case err != nil && errors.Is(context.Cause(ctx), errPollRestarted):
		return false, errPollRestarted
	case err != nil && ctx.Err() != nil:
		return false, err // the worker is stopping
	}
	s.link.logResult(err, s.cfg.Log)
	if err != nil {
		return false, err
	}
	s.link.answered(count, false)
	now := clock.Boot()
	if reply.Unregistered {
		s.link.unregister()
		return false, nil // pause, to avoid a busy loop if the leader keeps asking for a registration
	}
	if reply.Yield != nil {
		s.yielder.setRules(reply.Yield)
	}
	s.link.level.Store(int64(reply.Level))
	s.copier.setBackup(reply.LogBackup)
	for _, spec := range reply.Specs {
		s.specs.put(spec.Digest, spec.JSON)
	}
	taken, left, declined := s.leases.admit(reply.Assignments, sent, now, s.reporter.outbox.has)
	obeyed := s.stopper.obey(reply.Orders) // must follow admit: one response may both assign an attempt and stop it
	s.reporter.finish(declined...)
	lengthened := s.lengthen(reply.Limits)
	if taken > 0 {
		s.watchUntil = now.Add(watchStartsFor)
	}
	if left > 0 {
		s.cfg.Log.Warn("the leader assigned more tasks than this node has slots", "left", left)
	}
	s.signals.start.send()
	hasWaited := now.Sub(sent) >= hold.Duration()/2
	return obeyed || lengthened || hasWaited || taken+len(declined) > 0, nil
}

// watchesStarts reports whether a task is about to start, or has just started.
func (s *session) watchesStarts() bool {
	now := s.cfg.Clock.Boot()
	if s.cfg.Runner.Preparing() {
		s.watchUntil = now.Add(watchStartsFor)
	}
	return now < s.watchUntil
}

// announceSleep tells the leader that the machine is going to sleep. It retries until the leader answers or ctx ends.
func (s *session) announceSleep(ctx context.Context) error {
	wait := async.Backoff{First: 20 * time.Millisecond, Limit: 200 * time.Millisecond}
	for {
		found := s.signals.leader.Changed()
		req := &transport.SleepRequest{Incarnation: s.cfg.Incarnation, Holding: s.reporter.known()}
		err := s.cfg.Control.Do(ctx, transport.MethodSleep, req, &transport.Ack{})
		if err == nil || !retryable(err) {
			return err
		}
		if !async.WaitFor(ctx, s.cfg.Clock, wait.NextJittered(s.cfg.Clock), found) {
			return fmt.Errorf("tell the leader that this machine is going to sleep: %w", err)
		}
	}
}
