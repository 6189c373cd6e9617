package worker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"lanjobs/task"
	"lanjobs/task/runner/endpoint"
	"lanjobs/transport"
)

// Config is everything that a worker needs. Its parts share it.
type Config struct {
	// NodeInfo describes the node and is called at each registration. Its Slots limit how many attempts run at once.
	NodeInfo func() task.NodeInfo
	// Incarnation grows with every start of the agent on this node. The leader refuses a lower one.
	Incarnation uint64
	Clock       task.Clock
	Control     Control
	Runner      Runner // may be set later by Attach, as a runner needs Backend first
	// Store may be nil: then a restart of the agent forgets deferrals, and the shard runs again at once.
	Store Store
	Load  func() task.Load // what heartbeats carry; nil = nothing
	// Disk returns the disk's problem, or "" if it works. It is called often. nil = the disk always works.
	Disk  func() task.DiskTrouble
	Awake Awake // nil = nobody keeps the machine awake
	// LogDir has the output of tasks, which Caller sends to another machine; "" = it is not copied.
	LogDir string
	Caller transport.Caller
	Log    *slog.Logger // nil = nothing is logged
}

// Validate returns an error that names everything that is missing.
func (c *Config) Validate() error {
	var faults []error
	for what, missing := range map[string]bool{
		"NodeInfo": c.NodeInfo == nil, "Incarnation": c.Incarnation == 0, "Clock": c.Clock == nil, "Control": c.Control == nil, "Runner": c.Runner == nil,
	} {
		if missing {
			faults = append(faults, fmt.Errorf("worker: %s is missing", what))
		}
	}
	return errors.Join(faults...)
}

// debugs reports whether debug lines are written. With very short attempts, even building a discarded line has a measurable cost.
func (c *Config) debugs() bool { return c.Log.Enabled(context.Background(), slog.LevelDebug) }

// Worker holds the leases of one node and runs its attempts. Each part does one of its jobs.
type Worker struct {
	cfg      *Config
	signals  *signals
	link     *link
	leases   *leases
	renewals *renewals
	reporter *reporter
	stopper  *stopper
	starter  *starter
	renewer  *renewer
	session  *session
	tasks    *tasks
	copier   *logCopier
}

// New returns a worker; nothing runs before Run.
func New(cfg Config) *Worker {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Load == nil {
		cfg.Load = func() task.Load { return task.Load{} }
	}
	if cfg.Disk == nil {
		cfg.Disk = func() task.DiskTrouble { return "" }
	}
	c, s, l, sp := &cfg, newSignals(), &link{}, newSpecs()
	ls := newLeases(l, cfg.Awake, s.renew)
	rn, lc := newRenewals(ls), newLogCopier(c, ls)
	rp := &reporter{cfg: c, signals: s, link: l, leases: ls, outbox: newOutbox(), notes: notes{cfg.Store, cfg.Log}, copier: lc}
	st := &stopper{cfg: c, signals: s, leases: ls, reporter: rp}
	return &Worker{
		cfg: c, signals: s, link: l, leases: ls, renewals: rn, reporter: rp, stopper: st,
		starter: &starter{cfg: c, signals: s, starts: starts{ls}, reporter: rp, stopper: st, specs: sp, copier: lc},
		renewer: &renewer{cfg: c, signals: s, link: l, leases: ls, renewals: rn, stopper: st},
		session: &session{cfg: c, signals: s, link: l, leases: ls, reporter: rp, stopper: st, specs: sp, copier: lc},
		copier:  lc,
		tasks:   &tasks{cfg: c, signals: s, leases: ls, renewals: rn, reporter: rp, stopper: st},
	}
}

// Attach sets the runner, before Run.
func (w *Worker) Attach(r Runner) { w.cfg.Runner = r }

// Backend returns the handler for the requests of running tasks.
func (w *Worker) Backend() endpoint.Backend { return w.tasks }

// LeaderFound tells the worker that a leader is known. All calls that are in backoff retry at once.
func (w *Worker) LeaderFound() {
	w.signals.leader.Ring()
	w.reporter.outbox.hurry()
	w.signals.report.send()
}

// Run works until ctx ends, and then leaves running attempts to the guard: the next agent of this node takes them over. To end the work as
// well, call Leave or Shutdown first. An error means that the worker could not begin.
func (w *Worker) Run(ctx context.Context) error {
	if err := w.cfg.Validate(); err != nil {
		return err
	}
	if err := w.restore(); err != nil {
		return err
	}
	var parts sync.WaitGroup
	for _, part := range []func(context.Context){w.renewer.run, w.session.run, w.starter.run, w.reporter.collect, w.reporter.run, w.copier.run} {
		parts.Go(func() { part(ctx) })
	}
	parts.Wait()
	return nil
}

// restore takes over what the previous agent left: running attempts with their deadlines, and reports that are not acknowledged.
func (w *Worker) restore() error {
	w.leases.setSlots(w.cfg.NodeInfo().Slots)
	w.link.answered(sleepCount(w.cfg.Clock), true)
	held := w.cfg.Runner.Held()
	now := w.cfg.Clock.Boot()
	for _, h := range held {
		w.leases.reattach(h, now)
		w.cfg.Log.Info("attempt found", attrs(&h.Assignment, "running", h.Running)...)
	}
	w.cfg.Runner.Resume()
	if err := w.reporter.load(held); err != nil {
		return fmt.Errorf("read outbox: %w", err)
	}
	return nil
}
