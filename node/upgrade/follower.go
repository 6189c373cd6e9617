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
	"lanjobs/task/bell"
	"lanjobs/task/version"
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

// Node is what a Follower needs from the node that it runs in.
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

// Config configures a Follower.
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

// Follower makes a node run the version that the cluster wants.
type Follower struct {
	cfg   Config
	level atomic.Int64

	// Only Run uses the following fields.
	record  Record
	ready   task.Sum      // the program that was fetched and checked
	giveUp  time.Duration // when fetching fails for good; 0 while no fetch has failed
	tidy    bool          // the folder has no program that is not needed
	index   uint64        // of the leader's previous answer
	well    time.Duration // when the node was last seen healthy, or else when it started
	healthy time.Duration // for how long it has been healthy in its trial
}

// NewFollower reads the record. Call it while the data folder is locked, and before the node registers.
func NewFollower(cfg Config) *Follower {
	f := &Follower{cfg: cfg}
	var err error
	if f.record, err = cfg.Folder.Read(); err != nil {
		cfg.Log.Warn("cannot read which program an upgrade has left here", "error", err)
	}
	f.level.Store(int64(cfg.Self.Level))
	if f.onTrial() {
		f.level.Store(int64(min(cfg.Self.Level, f.record.Trial.Level)))
	}
	return f
}

// Level returns the level with which the node registers. During a trial it is that of the old program.
func (f *Follower) Level() int { return int(f.level.Load()) }

func (f *Follower) onTrial() bool {
	return f.record.Trial != nil && f.record.Trial.Version == f.cfg.Self.Version
}

// Run follows the leader's orders until ctx ends or it has asked the node to switch programs.
func (f *Follower) Run(ctx context.Context, node Node) error {
	switches, err := f.begin()
	for !switches {
		if err != nil && ctx.Err() == nil { // the step is repeated, and the launcher ends a trial that gets nowhere
			f.cfg.Log.Warn("cannot record a step of the upgrade", "error", err)
		}
		pause := idleEvery
		if f.record.Trial != nil || f.record.Outcome != nil || f.ready != "" {
			pause = activeEvery
		}
		if !bell.Sleep(ctx, f.cfg.Clock, pause) {
			return nil
		}
		switches, err = f.step(ctx, node)
	}
	node.Switch(ctx)
	return nil
}

// save changes the record, first on the disk.
func (f *Follower) save(change func(*Record)) error {
	next := f.record
	if change(&next); next == f.record {
		return nil
	}
	if err := f.cfg.Folder.write(next); err != nil {
		return err
	}
	f.record, f.tidy = next, false
	return nil
}

// begin tells the launcher that a program on trial is up, and forgets the programs that one installed by hand has overtaken.
func (f *Follower) begin() (switches bool, err error) {
	f.well = f.cfg.Clock.Awake()
	own, trial := f.cfg.Self.Version, f.record.Trial
	switch {
	case f.onTrial():
		up := *trial
		up.Up = true
		return false, f.save(func(r *Record) { r.Trial = &up })
	case trial != nil && version.Replaces(trial.Version, own): // the node was started without a launcher, as by init --foreground
		return true, nil
	}
	return false, f.save(func(r *Record) {
		if r.Trial = nil; r.Current != nil && version.Compare(own, r.Current.Version) > 0 {
			r.Current = nil
		}
	})
}

// step sends one report and acts on the answer. It reports whether the node must switch programs.
func (f *Follower) step(ctx context.Context, node Node) (switches bool, err error) {
	asking, cancel := transport.WithTimeout(ctx, f.cfg.Clock, askTimeout)
	order, err := node.Report(asking, &task.UpgradeReport{Level: f.Level(), OnTrial: f.onTrial(), Ready: f.ready, Outcome: f.record.Outcome})
	cancel()
	if err == nil && !order.Registered {
		err = errors.New("the leader has not accepted its registration")
	}
	switch {
	case ctx.Err() != nil:
		return false, nil
	case f.onTrial():
		return f.judge(node, order, err)
	case err != nil: // also the answer of a leader that knows no upgrades
		return false, nil
	case f.record.Outcome != nil:
		if f.save(func(r *Record) { r.Outcome = nil }) != nil {
			f.record.Outcome = nil // the outcome may be that the folder cannot be written
		}
	case !order.Fetch:
		f.rest(node)
	case f.ready != order.Program.Sum:
		f.prepare(ctx, order)
	case order.Restart:
		f.cfg.Log.Info("restarting with a new program; tasks keep running", "version", order.Version)
		trial := &Trial{Stored: Stored{order.Version, f.ready}, Level: f.Level(), HealthyFor: order.HealthyFor}
		if err := f.save(func(r *Record) { r.Trial = trial }); err != nil {
			f.refuse(f.ready, fmt.Errorf("the trial cannot be recorded: %w", err))
			return false, nil
		}
		return true, nil
	}
	return false, nil
}

// judge counts the time for which the program on trial has been healthy, and keeps it or gives it up. trouble is the error of the report.
func (f *Follower) judge(node Node, order *task.UpgradeOrder, trouble error) (switches bool, err error) {
	trial, now := f.record.Trial, f.cfg.Clock.Awake()
	if trouble == nil && order.Program.Sum != trial.Sum {
		f.cfg.Log.Info("the upgrade was cancelled; restarting with the old program")
		err := f.save(func(r *Record) { r.Trial = nil })
		return err == nil, err
	}
	if trouble == nil {
		trouble, f.index = node.Unhealthy(cmp.Or(f.index, order.Index)), order.Index
	}
	if trouble != nil {
		if now-f.well < StartWithin {
			return false, nil
		}
		problem := fmt.Sprintf("the new program came up, but did not work with the cluster for %.0f s (%s)", StartWithin.Seconds(), task.Explain(trouble).Detail)
		f.cfg.Log.Error("the upgrade has failed", "error", problem)
		err := f.save(func(r *Record) { r.failTrial(problem) })
		return err == nil, err
	}
	if f.healthy, f.well = f.healthy+min(now-f.well, activeEvery), now; f.healthy <= trial.HealthyFor.Duration() {
		return false, nil
	}
	if err := f.save(func(r *Record) { *r = Record{Current: &trial.Stored, Outcome: &task.UpgradeOutcome{Sum: trial.Sum}} }); err != nil {
		return false, err
	}
	f.cfg.Log.Info("the new program is healthy and stays", "version", trial.Version)
	f.level.Store(int64(f.cfg.Self.Level))
	return false, nil
}

// rest deletes the programs that are no longer needed. It waits until no task runs, because tasks call the program that started them.
func (f *Follower) rest(node Node) {
	f.tidy = f.tidy && f.ready == ""
	f.ready, f.giveUp = "", 0
	if f.tidy || !node.Idle() {
		return
	}
	keep := []string{f.cfg.Exe}
	if c := f.record.Current; c != nil {
		keep = append(keep, f.cfg.Folder.Path(c.Sum))
	}
	f.tidy = f.cfg.Folder.sweep(keep...) == nil // Windows refuses while an old guard still runs
}

// refuse makes the next report stop the upgrade. Nothing has changed yet, so a restart may forget that.
func (f *Follower) refuse(sum task.Sum, why error) {
	f.cfg.Log.Error("cannot take part in the upgrade", "error", why)
	f.ready, f.giveUp, f.tidy = "", 0, false
	f.record.Outcome = &task.UpgradeOutcome{Sum: sum, Problem: why.Error()}
}

// prepare fetches and checks the wanted program.
func (f *Follower) prepare(ctx context.Context, order *task.UpgradeOrder) {
	sum := order.Program.Sum
	f.ready, f.tidy = "", false
	if !f.cfg.Allowed {
		f.refuse(sum, errors.New("it has --run-as, and its owner has not given --allow-upgrade"))
		return
	}
	err := f.fetch(ctx, order.Program)
	if _, ownDisk := errors.AsType[*fs.PathError](err); err != nil {
		if f.giveUp = cmp.Or(f.giveUp, f.cfg.Clock.Awake()+fetchFor); ownDisk || f.cfg.Clock.Awake() >= f.giveUp {
			f.refuse(sum, fmt.Errorf("the new program cannot be fetched: %w", err))
		}
		return
	}
	switch err := f.check(ctx, order); {
	case ctx.Err() != nil, errors.Is(err, syscall.ETXTBSY): // a process that the node was starting had the file open for a moment
	case err != nil:
		f.refuse(sum, err)
	default:
		f.ready, f.giveUp = sum, 0
	}
}

func (f *Follower) fetch(ctx context.Context, p task.Program) error {
	if f.cfg.Folder.verify(ctx, p.Sum) == nil {
		return nil
	}
	ctx, cancel := transport.WithStallTimeout(ctx, f.cfg.Clock, fetchTimeout)
	defer cancel()
	from, err := f.cfg.Fetch(ctx, p.File())
	if errors.Is(err, task.ErrNotFound) {
		return errors.New("no machine that answers has it")
	}
	if err != nil {
		return err
	}
	defer from.Close()
	return f.cfg.Folder.store(ctx, p, from)
}

// Obstacle returns the reason for which this machine would refuse any new program, or nil. It may be called while Run runs.
func (f *Follower) Obstacle() error {
	if _, err := os.Stat(f.cfg.Exe); err != nil {
		return fmt.Errorf("there would be no way back, because the running program is gone: %w", err)
	}
	if _, err := f.cfg.Folder.safeData(); err != nil {
		return fmt.Errorf("the new program is not safe in the data folder: %w", err)
	}
	return nil
}

// check finds out what can be known without a restart: whether the program runs here, is what the upgrade says, and leaves a way back.
func (f *Follower) check(ctx context.Context, order *task.UpgradeOrder) error {
	if err := f.Obstacle(); err != nil {
		return err
	}
	path, err := f.cfg.Folder.ForNode(order.Program.Sum)
	if err != nil {
		return fmt.Errorf("the new program is not safe in the data folder: %w", err)
	}
	self := f.cfg.Self
	switch about, err := f.cfg.Ask(ctx, path); {
	case err != nil:
		return fmt.Errorf("the new program does not run there (%w)", err)
	case about.Version != order.Version || about.System() != self.System():
		return fmt.Errorf("the new program is %s for %s, not %s for %s", about.Version, about.System(), order.Version, self.System())
	case about.Level < self.Level || about.Level > self.Level+1:
		return fmt.Errorf("the new program has level %d, and cannot follow one of level %d", about.Level, self.Level)
	}
	return nil
}
