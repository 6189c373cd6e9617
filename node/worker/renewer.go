package worker

import (
	"context"
	"errors"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// renewer renews this node's leases and stops the tasks whose leases expire.
type renewer struct {
	*shared
	renewals *renewals
	stopper  *stopper
}

// run renews leases until ctx ends. Each round first stops the tasks whose leases have expired, because after the machine has
// slept the kill must not wait for the network (see "deadlines before everything" in docs/internals/laws.md).
func (r *renewer) run(ctx context.Context) {
	var requests sync.WaitGroup
	defer requests.Wait()
	pauses := newPauseDetector(r.cfg.Clock)
	for ctx.Err() == nil {
		r.leases.setDisk(r.cfg.Disk())
		r.enforce()
		if away := pauses.measure(r.cfg.Clock); away > 0 {
			r.recoverFromPause(away, pauses.slept)
		}
		fctx, cancel := context.WithCancel(ctx)
		if f := r.renewals.next(r.cfg.Clock.Boot(), cancel); f == nil {
			cancel()
		} else {
			requests.Go(func() {
				defer cancel()
				r.renew(fctx, f)
				r.signals.renew.send()
			})
		}
		wait := r.leases.untilNextCheck(r.cfg.Clock.Boot())
		switch wait { // if nothing is due, wake the machine together with the other regular checks
		case idleTick:
			wait = async.UntilTick(r.cfg.Clock, idleTick)
		case tick:
			wait = min(async.UntilTick(r.cfg.Clock, tick), tick)
		}
		pauses.expect(wait)
		async.WaitFor(ctx, r.cfg.Clock, wait, r.signals.renew)
	}
}

// enforce stops the tasks whose leases are expiring, and drops or gives back the attempts that did not start in time. It does not wait for the
// network.
func (r *renewer) enforce() {
	stops, dropped, ends := r.leases.enforce(r.cfg.Clock.Boot())
	r.stopper.execute(stops, ends)
	r.stopper.reporter.giveBack(r.leases.endOverdueQueued(r.cfg.Clock.Boot()))
	if dropped+len(ends) > 0 {
		r.cfg.Log.Warn("gave up assigned tasks that did not start in time", "dropped", dropped, "given_back", len(ends))
		r.signals.start.send()
	}
}

// recoverFromPause makes all renewals due after the machine slept or the process was frozen. away is the length of the pause, and slept is the
// part spent asleep. It cancels pending requests, because their connections are probably dead. After a long pause the node also registers again.
func (r *renewer) recoverFromPause(away, slept time.Duration) {
	r.cfg.Log.Info("woke", "away", away.Round(time.Millisecond), "slept", slept.Round(time.Millisecond))
	r.renewals.renewAllNow(r.cfg.Clock.Boot())
	told := slept >= announceAfter && r.link.unreportedSleep(task.TotalSleep(r.cfg.Clock)) == 0 // the leader already knows that the machine slept
	if away >= announceAfter && !told {
		r.link.reregister.Store(true)
		r.link.restartPoll()
	}
}

// renew sends one renewal request and applies the response. After its timeout the request counts as failed and is retried. A late
// acknowledgement still extends the leases, so that short leases survive a slow leader.
func (r *renewer) renew(ctx context.Context, f *renewal) {
	defer r.signals.changed.Notify()
	clock := r.cfg.Clock
	req := &transport.RenewRequest{Incarnation: r.cfg.Incarnation, Fences: f.fences, Load: r.cfg.Load(), Took: f.previousRTT, Full: f.full}
	answered, done := context.WithCancel(ctx)
	var late sync.WaitGroup
	late.Go(func() {
		if async.WaitFor(answered, clock, f.timeout, nil) {
			r.renewals.timedOut(f, clock.Boot())
			r.signals.renew.send()
			r.signals.changed.Notify()
		}
	})
	f.sent = clock.Boot()
	reply, err := callControl(ctx, clock, lateFactor*f.timeout, r.cfg.Control.Renew, req)
	done()
	late.Wait()
	if ctx.Err() == nil { // a canceled request does not mean that the leader is unreachable
		r.link.logResult(err, r.cfg.Log)
	}
	if err != nil {
		r.renewals.failed(f, clock.Boot())
		if errors.Is(err, task.ErrStaleFence) {
			r.link.unregister() // the leader has registered a different start of this node's process
		}
		return
	}
	extended, stops := r.renewals.applyReply(f, reply, clock.Boot())
	for _, m := range extended {
		r.cfg.Runner.Extend(m.fence.Execution(), m.deadlines)
	}
	r.extendLimits(reply.Limits)
	r.stopper.execute(stops, nil)
	if len(reply.Lost) > 0 {
		r.cfg.Log.Info("leases lost", "tokens", reply.Lost)
		r.signals.start.send()
	}
	r.stopper.applyOrders(reply.Orders)
}

// pauseDetector detects that this process did not run for a while. If the machine slept, Clock.Boot has advanced but Clock.Awake has not. If
// the process was frozen (stopped, swapped out, or in a paused container), both have advanced and timers fire late.
type pauseDetector struct {
	boot     task.Boot     // time since boot at the last check, including sleep
	awake    time.Duration // time since boot at the last check, excluding sleep
	expected time.Duration // when the next check is expected, by Clock.Awake
	slept    time.Duration // how long the machine slept between the last two checks
}

func newPauseDetector(c task.Clock) *pauseDetector {
	awake := c.Awake()
	return &pauseDetector{boot: c.Boot(), awake: awake, expected: awake}
}

// expect records when the next check for a sleep or freeze is due, so that a late check can be detected.
func (g *pauseDetector) expect(wait time.Duration) { g.expected = g.awake + wait }

// measure returns how long the process was asleep or frozen since the last call, and sets g.slept to the part spent asleep. It returns 0 for
// short pauses.
func (g *pauseDetector) measure(c task.Clock) time.Duration {
	boot, awake := c.Boot(), c.Awake()
	slept := boot.Sub(g.boot) - (awake - g.awake)
	late := awake - g.expected
	g.boot, g.awake = boot, awake
	if slept < minSlept {
		slept = 0
	}
	if late < minFrozen {
		late = 0
	}
	g.slept = slept
	return slept + late
}
