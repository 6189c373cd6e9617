package upgrade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/text/version"
	"lanjobs/transport"
)

const (
	idleEvery   = 5 * time.Second // how often a node asks the leader whether there is an upgrade
	activeEvery = time.Second     // how often it asks while it takes part in one
	askTimeout  = 5 * time.Second
	// fetchFor is how long a node tries to get the program before it stops the upgrade.
	fetchFor = 5 * time.Minute
	// fetchTimeout is how long one download may go without progress.
	fetchTimeout = 30 * time.Minute
)

// Node is what an Upgrader needs from the node that it runs in.
type Node interface {
	// Report sends a report to the leader.
	Report(context.Context, *task.UpgradeReport) (*task.UpgradeOrder, error)
	// Unhealthy says what is wrong with the node, or returns nil. index is an entry that its copy of the ledger should have by now.
	Unhealthy(index uint64) error
	// Idle reports whether no task runs.
	Idle() bool
	// Switch stops the node with ErrSwitch. Its tasks keep running.
	Switch(context.Context)
}

// Config configures an Upgrader.
type Config struct {
	Folder  Folder
	Exe     string
	Self    About // the program that runs
	Allowed bool  // the owner lets the cluster replace the program
	Fetch   func(context.Context, task.File) (io.ReadSeekCloser, error)
	Ask     func(ctx context.Context, path string) (About, error) // runs lanjobs version with a program
	Clock   task.Clock
	Log     *slog.Logger
}

// Upgrader makes a node run the version that the cluster wants.
type Upgrader struct {
	cfg   Config
	level atomic.Int64

	// Only Run uses the following fields.
	record  Record
	ready   task.Sum      // the program that was fetched and checked
	giveUp  time.Duration // when fetching fails permanently; 0 while no fetch has failed
	tidy    bool          // the folder has no program that is not needed
	index   uint64        // of the leader's previous answer
	well    time.Duration // when the node was last seen healthy, or else when it started
	healthy time.Duration // for how long it has been healthy in its trial
}

// NewUpgrader reads the record. Call it while the data folder is locked, and before the node registers.
func NewUpgrader(cfg Config) *Upgrader {
	u := &Upgrader{cfg: cfg}
	var err error
	if u.record, err = cfg.Folder.Read(); err != nil {
		cfg.Log.Warn("cannot read which program an upgrade has left here", "error", err)
	}
	u.level.Store(int64(cfg.Self.Level))
	if u.onTrial() {
		u.level.Store(int64(min(cfg.Self.Level, u.record.Trial.Level)))
	}
	return u
}

// Level returns the level with which the node registers. During a trial it is that of the old program.
func (u *Upgrader) Level() int { return int(u.level.Load()) }

func (u *Upgrader) onTrial() bool {
	return u.record.Trial != nil && u.record.Trial.Version == u.cfg.Self.Version
}

// Run follows the leader's orders until ctx ends or it has asked the node to switch programs.
func (u *Upgrader) Run(ctx context.Context, node Node) error {
	switches, err := u.begin()
	for !switches {
		if err != nil && ctx.Err() == nil { // the step is repeated, and the shim ends a trial that gets nowhere
			u.cfg.Log.Warn("cannot record a step of the upgrade", "error", err)
		}
		pause := idleEvery
		if u.record.Trial != nil || u.record.Outcome != nil || u.ready != "" {
			pause = activeEvery
		}
		if !async.Tick(ctx, u.cfg.Clock, pause) {
			return nil
		}
		switches, err = u.step(ctx, node)
	}
	node.Switch(ctx)
	return nil
}

// save changes the record, first on the disk.
func (u *Upgrader) save(change func(*Record)) error {
	next := u.record
	change(&next)
	if next == u.record {
		return nil
	}
	if err := u.cfg.Folder.write(next); err != nil {
		return err
	}
	u.record, u.tidy = next, false
	return nil
}

// begin tells the shim that a program on trial is up, and forgets the programs that one installed by hand has overtaken.
func (u *Upgrader) begin() (switches bool, err error) {
	u.well = u.cfg.Clock.Awake()
	own, trial := u.cfg.Self.Version, u.record.Trial
	switch {
	case u.onTrial():
		up := *trial
		up.Up = true
		return false, u.save(func(r *Record) { r.Trial = &up })
	case trial != nil && version.Replaces(trial.Version, own): // the node was started without a shim, as by init --foreground
		return true, nil
	}
	return false, u.save(func(r *Record) {
		r.Trial = nil
		if r.Current != nil && version.Compare(own, r.Current.Version) > 0 {
			r.Current = nil
		}
	})
}

// step sends one report and acts on the answer. It reports whether the node must switch programs.
func (u *Upgrader) step(ctx context.Context, node Node) (switches bool, err error) {
	asking, cancel := transport.WithTimeout(ctx, u.cfg.Clock, askTimeout)
	order, err := node.Report(asking, &task.UpgradeReport{Level: u.Level(), OnTrial: u.onTrial(), Ready: u.ready, Outcome: u.record.Outcome})
	cancel()
	if err == nil && !order.Registered {
		err = errors.New("the leader has not accepted its registration")
	}
	switch {
	case ctx.Err() != nil:
		return false, nil
	case u.onTrial():
		return u.judge(node, order, err)
	case err != nil: // also the answer of a leader that knows no upgrades
		return false, nil
	case u.record.Outcome != nil:
		if u.save(func(r *Record) { r.Outcome = nil }) != nil {
			u.record.Outcome = nil // the outcome may be that the folder cannot be written
		}
	case !order.Fetch:
		u.rest(node)
	case u.ready != order.Program.Sum:
		u.prepare(ctx, order)
	case order.Restart:
		u.cfg.Log.Info("restarting with a new program; tasks keep running", "version", order.Version)
		trial := &Trial{Stored: Stored{order.Version, u.ready}, Level: u.Level(), HealthyFor: order.HealthyFor}
		if err := u.save(func(r *Record) { r.Trial = trial }); err != nil {
			u.refuse(u.ready, fmt.Errorf("the trial cannot be recorded: %w", err))
			return false, nil
		}
		return true, nil
	}
	return false, nil
}

// judge counts the time for which the program on trial has been healthy, and keeps it or gives it up. trouble is the error of the report.
func (u *Upgrader) judge(node Node, order *task.UpgradeOrder, trouble error) (switches bool, err error) {
	trial, now := u.record.Trial, u.cfg.Clock.Awake()
	if trouble == nil && order.Program.Sum != trial.Sum {
		u.cfg.Log.Info("the upgrade was cancelled; restarting with the old program")
		err := u.save(func(r *Record) { r.Trial = nil })
		return err == nil, err
	}
	if trouble == nil {
		trouble, u.index = node.Unhealthy(cmp.Or(u.index, order.Index)), order.Index
	}
	if trouble != nil {
		if now-u.well < StartWithin {
			return false, nil
		}
		problem := fmt.Sprintf("the new program came up, but did not work with the cluster for %.0f s (%s)", StartWithin.Seconds(), task.Explain(trouble).Detail)
		u.cfg.Log.Error("the upgrade has failed", "error", problem)
		err := u.save(func(r *Record) { r.failTrial(problem) })
		return err == nil, err
	}
	u.healthy = u.healthy + min(now-u.well, activeEvery)
	u.well = now
	if u.healthy <= trial.HealthyFor.Duration() {
		return false, nil
	}
	if err := u.save(func(r *Record) { *r = Record{Current: &trial.Stored, Outcome: &task.UpgradeOutcome{Sum: trial.Sum}} }); err != nil {
		return false, err
	}
	u.cfg.Log.Info("the new program is healthy and stays", "version", trial.Version)
	u.level.Store(int64(u.cfg.Self.Level))
	return false, nil
}

// rest deletes the programs that are no longer needed. It waits until no task runs, because tasks call the program that started them.
func (u *Upgrader) rest(node Node) {
	u.tidy = u.tidy && u.ready == ""
	u.ready, u.giveUp = "", 0
	if u.tidy || !node.Idle() {
		return
	}
	keep := []string{u.cfg.Exe}
	if c := u.record.Current; c != nil {
		keep = append(keep, u.cfg.Folder.Path(c.Sum))
	}
	u.tidy = u.cfg.Folder.sweep(keep...) == nil // Windows refuses while an old guard still runs
}

// refuse makes the next report stop the upgrade. Nothing has changed yet, so a restart may forget that.
func (u *Upgrader) refuse(sum task.Sum, why error) {
	u.cfg.Log.Error("cannot take part in the upgrade", "error", why)
	u.ready = ""
	u.giveUp = 0
	u.tidy = false
	u.record.Outcome = &task.UpgradeOutcome{Sum: sum, Problem: why.Error()}
}

// prepare fetches and checks the wanted program.
func (u *Upgrader) prepare(ctx context.Context, order *task.UpgradeOrder) {
	sum := order.Program.Sum
	u.ready, u.tidy = "", false
	if !u.cfg.Allowed {
		u.refuse(sum, errors.New("it has --run-as, and its owner has not given --allow-upgrade"))
		return
	}
	err := u.fetch(ctx, order.Program)
	if _, ownDisk := errors.AsType[*fs.PathError](err); err != nil {
		u.giveUp = cmp.Or(u.giveUp, u.cfg.Clock.Awake()+fetchFor)
		if ownDisk || u.cfg.Clock.Awake() >= u.giveUp {
			u.refuse(sum, fmt.Errorf("the new program cannot be fetched: %w", err))
		}
		return
	}
	switch err := u.check(ctx, order); {
	case ctx.Err() != nil, errors.Is(err, syscall.ETXTBSY): // a process that the node was starting had the file open for a moment
	case err != nil:
		u.refuse(sum, err)
	default:
		u.ready, u.giveUp = sum, 0
	}
}

func (u *Upgrader) fetch(ctx context.Context, p task.Program) error {
	if u.cfg.Folder.verify(ctx, p.Sum) == nil {
		return nil
	}
	ctx, cancel := transport.WithStallTimeout(ctx, u.cfg.Clock, fetchTimeout)
	defer cancel()
	from, err := u.cfg.Fetch(ctx, p.File())
	if errors.Is(err, task.ErrNotFound) {
		return errors.New("no machine that answers has it")
	}
	if err != nil {
		return err
	}
	defer from.Close()
	return u.cfg.Folder.store(ctx, p, from)
}

// Obstacle returns the reason for which this machine would refuse any new program, or nil. It may be called while Run runs.
func (u *Upgrader) Obstacle() error {
	if _, err := os.Stat(u.cfg.Exe); err != nil {
		return fmt.Errorf("there would be no way back, because the running program is gone: %w", err)
	}
	if _, err := u.cfg.Folder.safeData(); err != nil {
		return fmt.Errorf("the new program is not safe in the data folder: %w", err)
	}
	return nil
}

// check finds out what can be known without a restart: whether the program runs here, is what the upgrade says, and leaves a way back.
func (u *Upgrader) check(ctx context.Context, order *task.UpgradeOrder) error {
	if err := u.Obstacle(); err != nil {
		return err
	}
	path, err := u.cfg.Folder.ForNode(order.Program.Sum)
	if err != nil {
		return fmt.Errorf("the new program is not safe in the data folder: %w", err)
	}
	self := u.cfg.Self
	switch about, err := u.cfg.Ask(ctx, path); {
	case err != nil:
		return fmt.Errorf("the new program does not run there (%w)", err)
	case about.Version != order.Version || about.System() != self.System():
		return fmt.Errorf("the new program is %s for %s, not %s for %s", about.Version, about.System(), order.Version, self.System())
	case about.Level < self.Level || about.Level > version.HighestLevelAfter(self.Level):
		return fmt.Errorf("the new program has level %d, and cannot follow one of level %d", about.Level, self.Level)
	}
	return nil
}
