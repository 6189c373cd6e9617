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
	stopper *stopper
	wake    signal
	news    atomic.Pointer[transport.YieldNews] // rules that run has not taken yet
	report  atomic.Pointer[task.YieldReport]    // nil if the machine has no rules, or has not checked them yet

	// Only the goroutine of run uses these fields.
	watch   yield.Watch
	kept    keptRules
	stored  []byte // kept, as it is in the Store
	lookout lookout
}

// keptRules is what a restarted node needs to go on yielding before it has reached a leader.
type keptRules struct {
	News        transport.YieldNews
	Heard       int64 // when News arrived, in Unix milliseconds of this machine's clock
	BusyPeriods []task.YieldCause
}

const (
	// yieldKey is the key of keptRules in the worker's Store.
	yieldKey = "yield"
	// lookWait is how long a check of the rules waits for the list of processes. A later list is used by the next check.
	lookWait = 500 * time.Millisecond
	// lookHangs is how long listing the processes may take before it counts as failed.
	lookHangs = time.Minute
)

// setRules takes the machine's rules from the leader. nil means that it has none.
func (y *yielder) setRules(news *transport.YieldNews) {
	if news == nil {
		news = &transport.YieldNews{}
	}
	y.news.Store(news)
	y.wake.send()
}

func (y *yielder) now() yield.Now {
	return yield.Now{Wall: y.cfg.Clock.Wall(), Boot: y.cfg.Clock.Boot()}
}

func (y *yielder) run(ctx context.Context) {
	y.recall()
	for ctx.Err() == nil {
		y.check(ctx)
		y.keep()
		if wait, ok := y.watch.Next(y.now()); ok || len(y.causes()) > 0 { // --for may have run out since the check
			async.WaitFor(ctx, y.cfg.Clock, wait, y.wake)
		} else {
			async.Wait(ctx, y.wake)
		}
	}
}

func (y *yielder) causes() []task.YieldCause {
	if r := y.report.Load(); r != nil {
		return r.Causes
	}
	return nil
}

// check applies the rules to the machine's tasks. If that changes anything, a new poll tells the leader.
func (y *yielder) check(ctx context.Context) {
	if news := y.news.Swap(nil); news != nil {
		y.watch.Follow(news.Order, news.Left, y.now())
		y.kept.News, y.kept.Heard = *news, y.cfg.Clock.Wall().UnixMilli()
	}
	r := &task.YieldReport{Version: y.kept.News.Order.Version}
	if y.watch.Looks() {
		r.Problem = y.look(ctx)
	}
	r.Causes = y.watch.Causes(y.now())
	r.Frozen = y.giveWay(r.Causes)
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

// giveWay releases, freezes or thaws each attempt, and returns those that are frozen.
func (y *yielder) giveWay(causes []task.YieldCause) (frozen []task.Fence) {
	for _, step := range y.leases.yieldSteps(causes, y.cfg.Clock.Boot()) {
		x := step.attempt.Execution()
		switch {
		case step.do == task.OnYieldFinish:
			y.cfg.Runner.Thaw(x)
			y.leases.setFrozen(step.attempt, false, y.cfg.Clock.Boot())
		case step.do == task.OnYieldFreeze && y.cfg.Runner.Freeze(x):
			y.leases.setFrozen(step.attempt, true, y.cfg.Clock.Boot())
			frozen = append(frozen, step.attempt.Fence)
		case !step.provisional:
			y.stopper.do(y.leases.release(step.attempt, step.grace, y.cfg.Clock.Boot()))
		}
	}
	return frozen
}

// look passes the machine's processes to the watch. If they cannot be listed, it returns the reason.
func (y *yielder) look(ctx context.Context) (problem string) {
	sight, err := y.lookout.look(ctx, y.cfg)
	switch {
	case err != nil:
		y.watch.Blind(y.now())
		return task.OneLine(err.Error())
	case sight != nil:
		y.watch.Saw(*sight, y.now())
	}
	return ""
}

// lookout lists the processes of the machine in the background, because reading one of them can hang.
type lookout struct {
	done   chan struct{} // nil if no call is under way
	began  time.Duration
	sight  yield.Sight // the result, once done is closed
	failed error
}

// look returns nil and no error if the list is not ready yet.
func (l *lookout) look(ctx context.Context, cfg *Config) (*yield.Sight, error) {
	if l.done == nil {
		done := make(chan struct{})
		l.done, l.began = done, cfg.Clock.Awake()
		go func() { // nothing waits for it, because it may hang
			defer close(done)
			l.sight, l.failed = cfg.Runner.Others(ctx)
		}()
	}
	async.WaitFor(ctx, cfg.Clock, lookWait, l.done)
	select {
	case <-l.done:
		l.done = nil
		return &l.sight, l.failed
	default:
	}
	if cfg.Clock.Awake()-l.began > lookHangs {
		return nil, errors.New("listing its processes hangs")
	}
	return nil, nil
}

// recall restores the rules from before the node restarted.
func (y *yielder) recall() {
	records, err := y.cfg.Store.All()
	y.stored = records[yieldKey]
	if err == nil && y.stored != nil {
		err = wire.Read(y.stored, &y.kept)
	}
	if err != nil {
		y.cfg.Log.Warn("cannot read the rules for yielding; waiting for those of the leader", "error", err)
		y.kept = keptRules{}
	}
	now := y.now()
	y.watch.Follow(y.kept.News.Order, y.kept.News.Left-task.Millis(max(now.Wall.UnixMilli()-y.kept.Heard, 0)), now)
	y.watch.Recall(y.kept.BusyPeriods, now)
}

// keep stores the rules if they have changed. After a failure the next check tries again.
func (y *yielder) keep() {
	var record []byte
	y.kept.BusyPeriods = y.watch.BusyPeriods()
	if y.kept.News.Order.Version > 0 {
		record = wire.Append(nil, &y.kept)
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
