package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner"
	"lanjobs/task/system/async"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// starter gives queued attempts their slots and starts them.
type starter struct {
	*shared
	policy   startPolicy
	reporter *reporter
	stopper  *stopper
	specs    *specCache
	copier   *logCopier
}

// run starts queued attempts as slots become free, until ctx ends. It starts up to maxStarters in parallel, because a start waits for the disk.
// An attempt that must wait for its spec or first renewal gets its own goroutine. At first, run also fetches the specs of the tasks that
// survived a restart of the node.
func (s *starter) run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, a := range s.leases.filter(func(a *attempt) bool { return a.phase == phaseRunning && a.lacksSpec }) {
		wg.Go(func() {
			if spec, _ := s.awaitSpec(ctx, a); spec != nil { // without the job spec, the default lease settings stay in effect
				s.policy.applyStage(a, &spec.Stages[a.Stage])
				s.signals.renew.send()
			}
		})
	}
	for {
		queued := s.policy.takeQueued(s.cachedSpec)
		starters := maxStarters
		if len(queued) > 0 && queued[0].queueWidth > 0 {
			starters = 1 // Enqueue waits for nothing
		}
		for chunk := range slices.Chunk(queued, max((len(queued)+starters-1)/starters, 1)) {
			wg.Go(func() {
				for _, a := range chunk {
					if spec := s.cachedSpec(a); spec == nil || !a.hasStageIn(spec) {
						wg.Go(func() { s.fetchAndStart(ctx, a) })
					} else if acked := s.tryStart(a, spec); acked != nil {
						wg.Go(func() { s.confirmAndStart(ctx, a, spec, acked) })
					}
				}
			})
		}
		if !async.Wait(ctx, s.signals.start) {
			return
		}
	}
}

// cachedSpec returns the job spec of an attempt, or nil if it is not in the cache.
func (s *starter) cachedSpec(a *attempt) *task.Spec { return s.specs.lookup(specKey(&a.Assignment)) }

// tryStart starts an attempt and returns nil if enough of its lease is left. Otherwise it requests a renewal and returns a channel that is
// signaled once the lease is renewed; the caller must then try again. It also returns nil if the attempt has ended.
func (s *starter) tryStart(a *attempt, spec *task.Spec) (acked <-chan struct{}) {
	s.policy.applyStage(a, &spec.Stages[a.Stage])
	d, acked, ok := s.policy.begin(a, s.cfg.Clock.Boot())
	if ok {
		s.start(a, spec, d)
	}
	return acked
}

// fetchAndStart fetches the job's spec from the leader and then starts the attempt.
func (s *starter) fetchAndStart(ctx context.Context, a *attempt) {
	switch spec, err := s.awaitSpec(ctx, a); {
	case err != nil:
		s.reportStartFailure(a, err)
	case spec != nil:
		s.confirmAndStart(ctx, a, spec, s.tryStart(a, spec))
	}
}

// confirmAndStart waits until a first renewal was acknowledged, and starts the attempt unless it was dropped meanwhile.
func (s *starter) confirmAndStart(ctx context.Context, a *attempt, spec *task.Spec, acked <-chan struct{}) {
	for acked != nil {
		s.signals.renew.send()
		if !async.Wait(ctx, acked) {
			return
		}
		acked = s.tryStart(a, spec)
	}
}

// start passes an attempt to the runner. It then forwards any renewal or stop order that arrived meanwhile, because the runner does not
// know the attempt until Start returns.
func (s *starter) start(a *attempt, spec *task.Spec, d task.Deadlines) {
	var err error
	if a.queueWidth > 0 {
		err = s.cfg.Runner.Enqueue(&a.Assignment, spec, d, task.Turn{Width: a.queueWidth, Until: a.giveBackAt})
	} else {
		err = s.cfg.Runner.Start(&a.Assignment, spec, d)
	}
	if err != nil {
		s.reportStartFailure(a, err)
		return
	}
	if s.cfg.debugEnabled() {
		s.cfg.Log.Debug("attempt started", attrs(&a.Assignment)...)
	}
	s.copier.wake.send()
	later, stops := s.policy.started(a, s.cfg.Clock.Boot())
	if later != d && later != (task.Deadlines{}) {
		s.cfg.Runner.Extend(a.Execution(), later)
	}
	s.forwardLimits(a)
	s.stopper.execute(stops, nil)
}

// reportStartFailure reports to the leader that an attempt could not be started, unless the attempt has already ended.
func (s *starter) reportStartFailure(a *attempt, err error) {
	if s.policy.isOver(a) {
		return
	}
	s.cfg.Log.Warn("attempt not started", attrs(&a.Assignment, "error", err)...)
	o := task.Outcome{End: task.EndStartFailed, Message: paste.Plain(err.Error()), Lacks: runner.LackOf(err)}
	if errors.Is(err, errBadSpec) {
		o.End = task.EndUnmet // the shard goes to another machine and loses no attempt
	}
	if d := s.cfg.Disk(); d != "" {
		o = diskOutcome(d) // a failing disk must not count as a failure of the job
	}
	report := endReport(&a.Assignment, o)
	report.NotBegun = !errors.Is(err, task.ErrConflict) // the runner refuses an attempt that it has started before
	s.reporter.queueUnstarted(report)
}

// awaitSpec returns the spec of an attempt's job, from the cache or from the leader. It retries until a leader answers. It returns nil and no
// error if the attempt ends or the worker stops first.
func (s *starter) awaitSpec(ctx context.Context, a *attempt) (*task.Spec, error) {
	// Each try gets more time than the one before, because a slow leader needs a while before it sends the first byte of a large spec.
	for wait, limit := fastBackoff(), specTimeout; ; limit = min(2*limit, task.TimeToSend(task.MaxSpecBytes)) {
		spec, err := s.specs.get(ctx, &a.Assignment, func(ctx context.Context, job task.JobID) (specEntry, error) { return s.fetch(ctx, job, limit) })
		switch {
		case err == nil && !a.hasStageIn(spec):
			return nil, errors.New("the job's spec has no such stage")
		case err == nil:
			return spec, nil
		case ctx.Err() == nil && !retryable(err) && !errors.Is(err, task.ErrNotFound): // an outdated leader may not know the job yet
			return nil, err
		}
		if !async.WaitFor(ctx, s.cfg.Clock, wait.NextJittered(s.cfg.Clock), nil) || s.policy.isOver(a) {
			return nil, nil
		}
	}
}

// fetch requests a job spec from the leader. The key of the result is empty if the leader sends no digest.
func (s *starter) fetch(ctx context.Context, job task.JobID, limit time.Duration) (specEntry, error) {
	var reply transport.SpecReply
	err := withStallTimeout(ctx, s.cfg.Clock, limit, func(ctx context.Context) error {
		return s.cfg.Control.Do(ctx, transport.MethodSpec, &transport.SpecRequest{Job: job}, &reply)
	})
	if err != nil {
		return specEntry{}, fmt.Errorf("fetch job spec: %w", err)
	}
	spec, err := decodeSpec(string(reply.JSON))
	return specEntry{reply.Digest, spec, len(reply.JSON)}, err
}

// hasStageIn reports whether the attempt's stage index exists in spec.
func (a *attempt) hasStageIn(spec *task.Spec) bool { return a.Stage >= 0 && a.Stage < len(spec.Stages) }

// startPolicy decides when attempts may start. The starter calls takeQueued, applyStage, begin and started for each attempt, in this order.
// These methods lock leaseTable.mu and do no I/O.
type startPolicy struct{ leases *leaseTable }

// takeQueued moves the queued attempts that can start now to phasePreparing, oldest first, and returns them. Each gets a free slot, unless it
// needs none. If there are too few slots, eligible attempts get places in the guard's slot queue. specOf returns the cached spec of an attempt,
// or nil.
func (s startPolicy) takeQueued(specOf func(*attempt) *task.Spec) (out []*attempt) {
	l := s.leases
	l.mu.Lock()
	defer l.mu.Unlock()
	width := func() int { return l.slots - (l.counts.busy - l.counts.enqueued) }
	if l.counts.slotless > 0 {
		out = l.filterLocked(func(a *attempt) bool { return a.phase == phaseQueued && a.NoSlot })
		for _, a := range out {
			l.setPhase(a, phasePreparing)
		}
	}
	if l.counts.queued == 0 || width() <= 0 {
		return out
	}
	overbooked := l.counts.queued+l.counts.busy > l.slots
	for _, a := range l.filterLocked(func(a *attempt) bool { return a.phase == phaseQueued }) {
		switch {
		case overbooked && width() > 0 && a.mayEnqueue(specOf(a)):
			a.queueWidth = width()
		case l.counts.busy >= l.slots:
			return out
		}
		l.setPhase(a, phasePreparing)
		out = append(out, a)
	}
	return out
}

// applyStage copies the lease terms, the policies for sleep and yielding, and the broadcast settings from a stage to its attempt.
func (s startPolicy) applyStage(a *attempt, stage *task.StageSpec) {
	s.leases.mu.Lock()
	defer s.leases.mu.Unlock()
	s.leases.update(a, func() {
		a.terms, a.lacksSpec = stage.Lease, false
		a.onSleep = stage.OnSleep
		a.pinned = stage.Broadcast
		a.startsOnce = stage.StartsOnce()
		a.maySave = maySave(stage)
		a.rolling = stage.Broadcast && stage.Parallelism > 0
		a.yield.applyStage(stage)
	})
}

// isOver reports whether an attempt has ended or was dropped.
func (s startPolicy) isOver(a *attempt) bool {
	s.leases.mu.Lock()
	defer s.leases.mu.Unlock()
	return a.isOver()
}

// begin moves an attempt to phaseStarting and returns its deadlines and ok, if it may start now. If too little of the lease is left, or the
// leader demands a renewal first, begin requests a renewal instead. The caller must then wait for acked and call begin again. If ok is false and
// acked is nil, the attempt will never start.
func (s startPolicy) begin(a *attempt, now task.Boot) (d task.Deadlines, acked <-chan struct{}, ok bool) {
	s.leases.mu.Lock()
	defer s.leases.mu.Unlock()
	switch {
	case a.isOver():
		return d, nil, false
	case a.phase == phaseConfirming:
		ok = now < a.deadlines.Term
	case !a.MustRenew: // MustRenew marks a lease that must be renewed before the task starts
		a.deadlines = a.terms.HolderDeadlines(a.sent, a.FirstTTL)
		ok = a.fresh(now)
	}
	if !ok {
		s.leases.setPhase(a, phaseConfirming)
		a.renewAt, a.renewed = now, make(chan struct{}, 1)
		return d, a.renewed, false
	}
	s.leases.setPhase(a, phaseStarting)
	if !a.acked { // schedule the first lease renewal now, in case the task is slow to start
		a.renewAt = now.Add(a.firstRenewalDelay())
	}
	s.leases.wakeRenewerFor(a)
	return a.deadlines, nil, true
}

// started marks an attempt as running. It returns the current deadlines and any stop order that arrived during the start. Zero deadlines
// mean that the attempt has already ended.
func (s startPolicy) started(a *attempt, now task.Boot) (task.Deadlines, []stopOrder) {
	s.leases.mu.Lock()
	defer s.leases.mu.Unlock()
	if a.removed {
		return task.Deadlines{}, nil
	}
	s.leases.setPhase(a, phaseRunning)
	a.yield.since = now
	if !a.acked && a.queueWidth == 0 { // an attempt in the slot queue may not have started
		a.renewAt = min(a.renewAt, now.Add(confirmDelay))
		s.leases.wakeRenewerFor(a)
	}
	if !a.stop.requested {
		return a.deadlines, nil
	}
	return a.deadlines, []stopOrder{{a.Fence, a.stop.reason, max(task.MillisOf(a.stop.killAt.Sub(now)), 0)}}
}
