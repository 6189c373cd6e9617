package worker

import (
	"bytes"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/wire"
	"lanjobs/task/policy/yield"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// yielder checks the rules by which the machine gives way to its owner, and then releases, freezes and thaws tasks. It needs no leader.
// Without rules its goroutine only waits.
type yielder struct {
	*shared
	stopper  *stopper
	wake     signal
	newRules atomic.Pointer[transport.YieldNews] // rules that run has not taken yet
	report   atomic.Pointer[task.YieldReport]    // nil if the machine has no rules, or has not checked them yet

	// Only the goroutine of run uses these fields.
	watch  yield.Watch
	rules  storedRules
	stored []byte // the encoding of rules that is in the Store
	lister processLister
}

// storedRules is the record in the Store that lets a restarted node continue to yield before it has reached a leader.
type storedRules struct {
	News        transport.YieldNews
	Heard       int64 // when News arrived, in Unix milliseconds of this machine's clock
	BusyPeriods []task.YieldCause
}

const (
	// yieldKey is the key of storedRules in the worker's Store.
	yieldKey = "yield"
	// listWait is how long a check of the rules waits for the list of processes. A later list is used by the next check.
	listWait = 500 * time.Millisecond
	// listTimeout is how long listing the processes may take before it counts as failed.
	listTimeout = time.Minute
)

// setRules passes the leader's yield rules for this machine to the goroutine of run, and wakes it. nil means that there are no rules.
func (y *yielder) setRules(news *transport.YieldNews) {
	if news == nil {
		news = &transport.YieldNews{}
	}
	y.newRules.Store(news)
	y.wake.send()
}

func (y *yielder) now() yield.Now {
	return yield.Now{Wall: y.cfg.Clock.Wall(), Boot: y.cfg.Clock.Boot()}
}

// run loads the stored rules, and then checks them whenever a check is due or new rules arrive, until ctx ends.
func (y *yielder) run(ctx context.Context) {
	y.loadRules()
	for ctx.Err() == nil {
		y.check(ctx)
		y.saveRules()
		if wait, ok := y.watch.Next(y.now()); ok || len(y.causes()) > 0 { // --for may have run out since the check
			async.WaitFor(ctx, y.cfg.Clock, wait, y.wake)
		} else {
			async.Wait(ctx, y.wake)
		}
	}
}

// causes returns why the machine yields, as of the last check. It is empty if the machine does not yield.
func (y *yielder) causes() []task.YieldCause {
	if r := y.report.Load(); r != nil {
		return r.Causes
	}
	return nil
}

// check evaluates the yield rules once, and freezes, releases or thaws tasks accordingly. If the result differs from the last one, it restarts
// the long poll to tell the leader.
func (y *yielder) check(ctx context.Context) {
	if news := y.newRules.Swap(nil); news != nil {
		y.watch.Follow(news.Order, news.Left, y.now())
		y.rules.News, y.rules.Heard = *news, y.cfg.Clock.Wall().UnixMilli()
	}
	r := &task.YieldReport{Version: y.rules.News.Order.Version}
	if y.watch.Looks() {
		r.Problem = y.sampleProcesses(ctx)
	}
	r.Causes = y.watch.Causes(y.now())
	r.Frozen = y.applyToAttempts(r.Causes)
	if yields := len(r.Causes) > 0; yields != (len(y.causes()) > 0) {
		y.cfg.Log.Info("the owner's rules were checked", "yields", yields, "why", task.Map(r.Causes, task.YieldCause.String), "frozen", len(r.Frozen))
	}
	if r.Version == 0 {
		r = nil
	}
	old := y.report.Swap(r)
	isEqual := old != nil && r != nil && old.Equal(*r)
	if old != r && !isEqual {
		y.link.restartPoll()
	}
}

// applyToAttempts releases or freezes attempts if there are causes to yield, and thaws them if there are none. It returns the fences of the
// frozen attempts. An attempt that cannot be frozen is released, if its stage is known.
func (y *yielder) applyToAttempts(causes []task.YieldCause) (frozen []task.Fence) {
	for _, step := range y.leases.yieldSteps(causes, y.cfg.Clock.Boot()) {
		x := step.attempt.Execution()
		switch {
		case step.action == task.OnYieldFinish:
			y.cfg.Runner.Thaw(x)
			y.leases.setFrozen(step.attempt, false, y.cfg.Clock.Boot())
		case step.action == task.OnYieldFreeze && y.cfg.Runner.Freeze(x):
			y.leases.setFrozen(step.attempt, true, y.cfg.Clock.Boot())
			frozen = append(frozen, step.attempt.Fence)
		case !step.provisional:
			y.stopper.execute(y.leases.release(step.attempt, step.grace, y.cfg.Clock.Boot()))
		}
	}
	return frozen
}

// sampleProcesses lists the machine's other programs and their load, and passes them to y.watch. It returns the error text if the listing fails,
// and "" otherwise.
func (y *yielder) sampleProcesses(ctx context.Context) (problem string) {
	sight, err := y.lister.list(ctx, y.cfg)
	switch {
	case err != nil:
		y.watch.Blind(y.now())
		return task.OneLine(err.Error())
	case sight != nil:
		y.watch.Saw(*sight, y.now())
	}
	return ""
}

// processLister lists the processes of the machine in the background, because reading one of them can hang.
type processLister struct {
	done   chan struct{} // nil if no call is under way
	began  time.Duration
	result yield.Sight // the result, once done is closed
	err    error
}

// list starts a listing of the machine's processes unless one is in progress, and waits up to listWait for the result. It returns nil and no
// error if the list is not ready yet, and an error once the listing has taken longer than listTimeout.
func (l *processLister) list(ctx context.Context, cfg *Config) (*yield.Sight, error) {
	if l.done == nil {
		done := make(chan struct{})
		l.done, l.began = done, cfg.Clock.Awake()
		go func() { // nothing waits for it, because it may hang
			defer close(done)
			l.result, l.err = cfg.Runner.Others(ctx)
		}()
	}
	async.WaitFor(ctx, cfg.Clock, listWait, l.done)
	select {
	case <-l.done:
		l.done = nil
		return &l.result, l.err
	default:
	}
	if cfg.Clock.Awake()-l.began > listTimeout {
		return nil, errors.New("listing its processes hangs")
	}
	return nil, nil
}

// loadRules restores the yield rules and busy periods from the Store after a restart. It logs an unreadable record and starts without rules.
func (y *yielder) loadRules() {
	records, err := y.cfg.Store.All()
	y.stored = records[yieldKey]
	if err == nil && y.stored != nil {
		err = wire.Read(y.stored, &y.rules)
	}
	if err != nil {
		y.cfg.Log.Warn("cannot read the rules for yielding; waiting for those of the leader", "error", err)
		y.rules = storedRules{}
	}
	now := y.now()
	y.watch.Follow(y.rules.News.Order, y.rules.News.Left-task.Millis(max(now.Wall.UnixMilli()-y.rules.Heard, 0)), now)
	y.watch.Recall(y.rules.BusyPeriods, now)
}

// saveRules writes the yield rules and busy periods to the Store if they have changed, or deletes the record if there are no rules. After a
// failure the next check tries again.
func (y *yielder) saveRules() {
	var record []byte
	y.rules.BusyPeriods = y.watch.BusyPeriods()
	if y.rules.News.Order.Version > 0 {
		record = wire.Append(nil, &y.rules)
	}
	var err error
	switch {
	case bytes.Equal(record, y.stored):
	case record == nil:
		err = y.cfg.Store.Delete([]string{yieldKey})
	default:
		err = y.cfg.Store.Put(map[string][]byte{yieldKey: record})
	}
	if err != nil {
		y.cfg.Log.Error("cannot store the rules for yielding", "error", err)
		return
	}
	y.stored = record
}
