package stalls

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

const (
	lookEvery = 4 * time.Second
	// shortestStall is the least time between two looks that counts as a stall. A run of that length ends a row of stalls.
	shortestStall = 10 * time.Second
	// A machine is frozen when a row of stalls has cost it frozenAfter. Each counts for at most longestStall, so one is never enough.
	frozenAfter  = 50 * time.Second
	longestStall = 30 * time.Second
	// freeAfter is how long a frozen machine must run without a stall. Windows sometimes lets services run for longer during a standby.
	freeAfter = time.Minute
)

// Config configures a Watch.
type Config struct {
	Clock task.Clock
	Log   *slog.Logger
	// SleptSince reports whether an announced sleep goes on, or has ended at or after a time of Clock.Awake.
	SleptSince func(time.Duration) bool
}

// Watch measures the stalls of this process. It is safe for concurrent use.
type Watch struct {
	cfg Config

	mu          sync.Mutex
	looked      task.Boot
	lookedAwake time.Duration // the same moment by Clock.Awake
	resumed     task.Boot     // when the last stall ended
	lost        time.Duration // what the current row of stalls has cost
}

// New returns a Watch.
func New(cfg Config) *Watch {
	return &Watch{cfg: cfg, looked: cfg.Clock.Boot(), lookedAwake: cfg.Clock.Awake()}
}

// Run looks at the clock regularly, so that a long time between two looks is a stall. It returns when ctx ends.
func (w *Watch) Run(ctx context.Context) error {
	for async.Tick(ctx, w.cfg.Clock, lookEvery) {
		w.mu.Lock()
		w.look()
		w.mu.Unlock()
	}
	return nil
}

// Frozen reports whether the machine is frozen. It is right from the first moment after a stall, also before Run has noticed that.
func (w *Watch) Frozen() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.cfg.Clock.Boot().Sub(w.looked) >= shortestStall {
		w.look()
	}
	return w.frozen()
}

// Unstalled returns the time since the end of the last stall that Frozen or Run has noticed.
func (w *Watch) Unstalled() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.cfg.Clock.Boot().Sub(w.resumed)
}

func (w *Watch) frozen() bool { return w.lost >= frozenAfter }

// look accounts for the time since the last look. The caller holds mu.
func (w *Watch) look() {
	wasFrozen := w.frozen()
	now := w.cfg.Clock.Boot()
	gap := now.Sub(w.looked)
	switch {
	case w.cfg.SleptSince(w.lookedAwake):
		w.lost = 0
	case gap >= shortestStall:
		w.lost += min(gap, longestStall)
		w.resumed = now
	case now.Sub(w.resumed) >= w.runNeeded():
		w.lost = 0
	}
	w.looked = now
	w.lookedAwake = w.cfg.Clock.Awake()
	switch {
	case w.frozen() && !wasFrozen:
		w.cfg.Log.Warn("this machine is frozen most of the time, as in Modern Standby; it leaves its vote and new work to others")
	case wasFrozen && !w.frozen():
		w.cfg.Log.Info("this machine is no longer frozen")
	}
}

// runNeeded returns how long the machine must run until its stalls are forgotten.
func (w *Watch) runNeeded() time.Duration {
	if w.frozen() {
		return freeAfter
	}
	return shortestStall
}
