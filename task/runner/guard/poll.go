package guard

import (
	"context"
	"runtime/debug"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/async"
)

// While a task runs, the guard reads the boot clock at least every pollInterval. Timers alone are not enough, because they stop while the
// machine sleeps.
const (
	pollInterval = 100 * time.Millisecond
	pollShortest = time.Millisecond
	// A gap of more than pollGap between two deadline checks means that the machine slept or this process was frozen. The next
	// check then waits for thawGrace, so that queued lease renewals are read first. Tasks with an expired lease must still be
	// dead within 250 ms.
	pollGap   = time.Second
	thawGrace = 50 * time.Millisecond
)

// shrinkAfter is how long the guard is without tasks before it gives its spare memory back.
const shrinkAfter = 2 * time.Second

// watchWhileBusy runs watch whenever there are tasks.
func (g *guard) watchWhileBusy(ctx context.Context) {
	var shrink <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-shrink:
			debug.FreeOSMemory()
		case <-g.wake:
			g.watch(ctx)
			shrink = g.clock.After(shrinkAfter)
		}
	}
}

// watch stops tasks at their deadlines and reaps their orphans, until no task runs.
func (g *guard) watch(ctx context.Context) {
	g.memory.reset() // nobody has noted the times of the kills meanwhile
	timer := g.clock.NewTimer(pollShortest)
	defer timer.Stop()
	last, seen := g.clock.Boot(), g.clock.Awake()
	ticked := last
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C():
		case <-g.wake:
		}
		g.killTimer.NoteSleep()
		now := g.clock.Boot()
		if now.Sub(last) > pollGap {
			<-g.clock.After(thawGrace)
			now = g.clock.Boot()
		}
		last = now
		awake := g.clock.Awake()
		if gap := awake - seen; gap > pollGap {
			g.excuseSilence(gap)
		}
		seen = awake
		if now.Sub(ticked) >= pollInterval {
			ticked = now
			async.Wake(g.stale)
		}
		next, running := g.enforce(now, awake)
		g.reapOrphans()
		if !running {
			return
		}
		timer.Reset(min(max(next.Sub(now), pollShortest), pollInterval))
	}
}

// enforce stops the attempts whose deadline has passed, moves the kill timer, and sends the batched starts and ends. It returns when
// it must be called again.
func (g *guard) enforce(now task.Boot, awake time.Duration) (next task.Boot, running bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.checkedAt = awake
	next = now.Add(pollInterval)
	g.sendChanges()
	g.giveBackOverdue(now)
	next = g.slots.NextOverdue(next)
	for _, a := range g.held {
		if !a.alive() {
			continue
		}
		g.attachToTimer(a, a.pid)
		if now >= a.hold.until {
			g.release(a)
		}
		switch do, reason := a.due(now); {
		case do == actKill:
			g.stop(a, reason, 0)
		case reason == task.StopLeaseLost:
			g.stop(a, reason, a.deadlines.Kill.Sub(now))
		case do == actTerm:
			g.stop(a, reason, a.launch.StopGrace.Duration())
		case a.stalled(awake):
			g.stop(a, task.StopStalled, a.launch.StopGrace.Duration())
		}
		if !a.stop.killing {
			next = min(next, a.nextDue())
		}
	}
	g.enforceWaiting(now)
	next = g.updateKillTimer(now, next)
	g.watching = g.running > 0 || g.waiting != nil
	return next, g.watching
}

// hasEndedLate reports whether a command whose end the guard sees now has outlived its lease, as it can right after a sleep. A guard that
// was held up cannot tell, because the command may have ended long before. The caller holds mu.
func (g *guard) hasEndedLate(a *attempt) bool {
	wasHeldUp := g.clock.Awake()-g.checkedAt > pollGap
	return !wasHeldUp && g.clock.Boot() >= a.deadlines.End
}

// flushAndSample regularly writes incomplete lines to the logs, and samples the tasks. It is separate from watch, so that a disk that hangs
// delays no deadline.
func (g *guard) flushAndSample(ctx context.Context) {
	for async.Wait(ctx, g.stale) {
		var open []*output.Writer
		g.mu.Lock()
		for _, a := range g.held {
			if a.alive() {
				open = append(open, a.output)
			}
		}
		g.mu.Unlock()
		for _, w := range open {
			w.FlushStale()
		}
		g.watchMemory()
		g.sampleDue()
	}
}

// heardFrom records that the task has printed something.
//
// stall_timeout stops an attempt that shows no output, progress or checkpoint for this time. The time is measured by the awake clock,
// without times in which the guard itself did not run. The guard sees the output; the node tells it about progress and checkpoints.
func (g *guard) heardFrom(a *attempt) {
	if !a.beganWithStallTimeout {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	a.heard = g.clock.Awake()
}

// excuseSilence extends the stall timeout of all attempts by d, a time in which the guard was frozen and could not see their output.
func (g *guard) excuseSilence(d time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, a := range g.held {
		a.heard += d
	}
}

// stalled reports whether the attempt must be stopped because it was silent for too long.
func (a *attempt) stalled(awake time.Duration) bool {
	limit := a.launch.StallTimeout.Duration()
	isExcused := a.paused > 0 || a.frozen.on || a.hold.id != 0
	isEnding := a.stop.reason != "" || a.stop.killing || a.finishing
	return limit > 0 && !isExcused && !isEnding && awake-a.heard >= limit
}
