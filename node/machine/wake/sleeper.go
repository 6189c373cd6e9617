package wake

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/wakeplan"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// Cluster is a node's access to its cluster.
type Cluster interface {
	// Look calls f with what this member knows, under the ledger's lock. It does nothing on a machine without a copy of the ledger.
	Look(f func(*wakeplan.Waking))
	// AskLeader calls the leader once.
	AskLeader(ctx context.Context, method transport.Method, request, reply any) error
	// Propose commits a command. It fails if this node is not the leader.
	Propose(ctx context.Context, c fsm.Command) (fsm.Result, error)
	// Busy reports whether tasks run on this machine.
	Busy() bool
}

// Config holds the dependencies of a Sleeper and a Caller.
type Config struct {
	Self        task.NodeID
	Incarnation uint64
	Clock       task.Clock
	Log         *slog.Logger
	Cluster     Cluster
	Caller      transport.Caller
	Answering   func() []task.NodeID // returns the other members that are probably reachable
	Leaderless  func() time.Duration // returns how long this member has had no leader, or 0
	Battery     func() bool
	Asleep      func() bool // reports whether the node counts as asleep, as in a dark wake
	Machine     Machine     // nil unless the owner lets lanjobs wake this machine
}

const (
	planEvery   = 5 * time.Second
	planTimeout = 3 * time.Second
	// lastTimeout replaces planTimeout when the machine is about to go away.
	lastTimeout = 400 * time.Millisecond
	// ringTime is how long an alarm has to end a dark wake. An awake machine moves an alarm before it rings, but a dark wake would then
	// end in a sleep although the run is near.
	ringTime = 30 * time.Second
	// linger is how long a woken machine must have been done before it may sleep. That bridges the gaps between stages and jobs, and lets
	// its results reach other machines.
	linger = 2 * time.Minute
)

// Sleeper keeps this machine's alarm set for the next run that needs it, and says when the machine may sleep again. Without a Machine it
// does nothing.
type Sleeper struct {
	cfg    Config
	offset offset
	wake   chan struct{}
	asking chan struct{} // is full while a report is on its way to the leader
	woke   atomic.Bool   // the system has announced a waking since the last plan

	mu      sync.Mutex // guards the following fields and the calls of SetAlarm
	runs    []task.Run
	alarm   alarm
	slept   time.Duration // task.TotalSleep at the last plan
	needed  time.Duration // when the machine was last needed (Clock.Awake)
	stopped bool
}

// alarm is the last call of SetAlarm.
type alarm struct {
	valid    bool      // false if the call must be repeated
	own      time.Time // by this machine's clock
	at       task.Moment
	schedule string
	problem  string
}

// NewSleeper returns a Sleeper. It sets no alarm before Run is called.
func NewSleeper(cfg Config) *Sleeper {
	return &Sleeper{cfg: cfg, offset: offset{clock: cfg.Clock}, wake: make(chan struct{}, 1), asking: make(chan struct{}, 1), needed: cfg.Clock.Awake()}
}

// Run follows the cluster's plans until ctx ends.
func (s *Sleeper) Run(ctx context.Context) error {
	if s.cfg.Machine == nil {
		<-ctx.Done()
		return nil
	}
	retry := async.Backoff{First: time.Second, Limit: planEvery} // a node that has just started is not registered yet
	for ctx.Err() == nil {
		reply, err := s.ask(ctx, planTimeout, s.report)
		s.cfg.Machine.MaySleep(s.follow(ctx, planTimeout, reply, err))
		pause := planEvery
		if err != nil {
			pause = retry.Next()
		} else {
			retry.Reset()
		}
		async.WaitFor(ctx, s.cfg.Clock, pause, s.wake)
	}
	return nil
}

// Prepare sets the alarm by the latest facts, before a sleep. It also does so when ctx has ended.
func (s *Sleeper) Prepare(ctx context.Context) {
	if s.cfg.Machine != nil {
		ctx = context.WithoutCancel(ctx)
		reply, err := s.ask(ctx, lastTimeout, s.report)
		s.follow(ctx, lastTimeout, reply, err)
	}
}

// Woke tells the Sleeper that the machine has woken.
func (s *Sleeper) Woke() {
	s.woke.Store(true)
	async.Wake(s.wake)
}

// Withdraw clears the alarm and tells the leader not to wake this machine, because its node stops permanently.
func (s *Sleeper) Withdraw(ctx context.Context) {
	if s.cfg.Machine == nil {
		return
	}
	s.mu.Lock()
	s.stopped = true
	s.setAlarm(alarm{})
	s.mu.Unlock()
	nothing := func() task.WakeReport { return task.WakeReport{} }
	if _, err := s.ask(ctx, planTimeout, nothing); err != nil {
		s.cfg.Log.Info("cannot tell the leader that this machine no longer wakes", "error", err)
	}
}

// Called answers transport.MethodCalled.
func (s *Sleeper) Called(_ context.Context, _ task.NodeID, q *transport.CalledRequest) (*transport.Ack, error) {
	if s.cfg.Machine != nil {
		s.cfg.Machine.Called(q.Ago.Duration())
		async.Wake(s.wake)
	}
	return &transport.Ack{}, nil
}

// Alarm returns the alarm by this machine's clock, and the schedule for which it is set. at is zero if there is none.
func (s *Sleeper) Alarm() (at time.Time, schedule string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.alarm.problem != "" {
		return time.Time{}, ""
	}
	return s.alarm.own, s.alarm.schedule
}

// WakesItself reports whether an alarm will wake this machine when the cluster needs its vote.
func (s *Sleeper) WakesItself() bool {
	if s.cfg.Machine == nil {
		return false
	}
	r := s.report()
	return r.Allowed && r.NoAlarm == "" && !r.Battery
}

// Clocks adds the remembered time of the cluster to the clocks of the other members, if they are too few to outvote a wrong one.
func (s *Sleeper) Clocks(others []time.Time) []time.Time {
	ahead, known := s.offset.get()
	remembered := s.cfg.Clock.Wall().Add(ahead)
	switch {
	case known && len(others) == 0:
		return []time.Time{remembered, remembered}
	case known && len(others)%2 == 1:
		return append(others, remembered)
	}
	return others
}

func (s *Sleeper) report() task.WakeReport {
	state, battery := s.cfg.Machine.State(), s.cfg.Battery()
	_, zone := s.cfg.Clock.Wall().Zone()
	s.mu.Lock()
	defer s.mu.Unlock()
	r := task.WakeReport{Allowed: !s.stopped, NoPacket: state.NoPacket, NoAlarm: cmp.Or(state.NoAlarm, s.alarm.problem), Battery: battery, Woken: state.Woken, Zone: zone}
	if r.NoAlarm == "" {
		r.Alarm, r.Schedule = s.alarm.at, s.alarm.schedule
	}
	return r
}

// ask sends a report to the leader. It makes the report only when the previous one is answered, or an older report could overwrite it.
func (s *Sleeper) ask(ctx context.Context, timeout time.Duration, report func() task.WakeReport) (*transport.WakePlanReply, error) {
	ctx, cancel := transport.WithTimeout(ctx, s.cfg.Clock, timeout)
	defer cancel()
	select {
	case s.asking <- struct{}{}:
		defer func() { <-s.asking }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	reply, slept := &transport.WakePlanReply{}, task.TotalSleep(s.cfg.Clock)
	err := s.cfg.Cluster.AskLeader(ctx, transport.MethodWakePlan, &transport.WakePlanRequest{Incarnation: s.cfg.Incarnation, Report: report()}, reply)
	if err == nil && task.TotalSleep(s.cfg.Clock)-slept > noise {
		err = task.NewProblem(task.ErrConflict, "the answer is from before a sleep", "")
	}
	return reply, err
}

// follow sets the alarm by the leader's answer, or by this machine's own knowledge if there was none. It reports whether the machine may
// sleep.
func (s *Sleeper) follow(ctx context.Context, timeout time.Duration, reply *transport.WakePlanReply, err error) (maySleep bool) {
	if err == nil {
		s.offset.note(reply.Now.Time())
	} else {
		reply = s.planAlone()
	}
	changed, maySleep := s.apply(reply)
	if changed && err == nil {
		_, _ = s.ask(ctx, timeout, s.report) // after a failure, the next plan says it again
	}
	return maySleep
}

// planAlone stands in for the leader's answer. It uses the own copy of the ledger, or else the runs that the leader last named.
func (s *Sleeper) planAlone() *transport.WakePlanReply {
	ahead, _ := s.offset.get()
	report := s.report()
	now := s.cfg.Clock.Wall().Add(ahead)
	waits := false
	s.mu.Lock()
	runs := s.runs
	s.mu.Unlock()
	s.cfg.Cluster.Look(func(w *wakeplan.Waking) {
		if known := w.State.Nodes.Get(s.cfg.Self); known != nil {
			n := *known
			n.Wake.WakeReport = report
			now = w.Wall
			runs = w.RunsFor(&n)
			waits = w.RunNeedsLeader()
		}
	})
	if _, known := s.offset.get(); !known {
		s.offset.note(now)
	}
	return &transport.WakePlanReply{Now: task.MomentOf(now), Runs: runs, Done: report.Woken && !waits && !wakeplan.RunIsNear(runs, now)}
}

func (s *Sleeper) apply(reply *transport.WakePlanReply) (changed, maySleep bool) {
	busy := s.cfg.Cluster.Busy()
	battery := s.cfg.Battery()
	asleep := s.cfg.Asleep()
	s.mu.Lock()
	defer s.mu.Unlock()
	now, slept := s.cfg.Clock.Awake(), task.TotalSleep(s.cfg.Clock)
	woke := s.woke.Swap(false) || slept-s.slept > noise
	s.runs, s.slept = reply.Runs, slept
	if woke || busy || !reply.Done {
		s.needed = now
	}
	var want alarm
	if at, run, ok := wakeplan.AlarmFor(reply.Runs, reply.Now.Time()); ok && !battery && !s.stopped {
		ahead, _ := s.offset.get()
		want = alarm{own: at.Add(-ahead), at: task.MomentOf(at), schedule: run.Schedule}
	}
	before := s.alarm
	if asleep && before.valid && s.cfg.Clock.Wall().Before(before.own.Add(ringTime)) {
		want = before
	}
	if woke || !before.valid || !want.own.Equal(before.own) || want.schedule != before.schedule {
		s.setAlarm(want)
	}
	return s.alarm.at != before.at || s.alarm.problem != before.problem, now-s.needed >= linger
}

// setAlarm sets the machine's alarm. The caller must hold s.mu.
func (s *Sleeper) setAlarm(a alarm) {
	err := s.cfg.Machine.SetAlarm(a.own)
	a.valid = err == nil
	if err != nil {
		a.problem = err.Error()
		if a.problem != s.alarm.problem {
			s.cfg.Log.Warn("cannot set the alarm", "error", err)
		}
	} else if !a.own.Equal(s.alarm.own) {
		s.cfg.Log.Debug("alarm changed", "at", a.own, "schedule", a.schedule)
	}
	s.alarm = a
}
