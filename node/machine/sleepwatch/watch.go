package sleepwatch

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

const (
	lookEvery = 4 * time.Second
	// shortestSleep is the least difference of the clocks that counts as a sleep.
	shortestSleep = time.Second
	// darkBudget is how long a node may prepare for a sleep that nobody has announced. A dark wake may end at any moment.
	darkBudget = 5 * time.Second
)

// How long a system must give the same answer, without a sleep in between, before the node believes it. The first answer after a waking
// may be the one from before the sleep.
const (
	// calledOffAfter applies to "fully awake" before a sleep. A Mac says so for up to 30 s while it waits for other programs.
	calledOffAfter = time.Minute
	wokeAfter      = 10 * time.Second // "fully awake" after a sleep
	darkAfter      = lookEvery / 2    // "in a dark wake": two answers in a row
	// unknownAfter applies to a Mac that gives no answer. Few dark wakes last that long.
	unknownAfter = 5 * time.Minute
)

// Node is the node whose machine sleeps.
type Node interface {
	// Sleep prepares for a sleep that begins within budget.
	Sleep(ctx context.Context, budget time.Duration)
	// Woke undoes Sleep.
	Woke()
	// Slept is called after a sleep that nobody has announced.
	Slept()
}

// Config configures a Watch.
type Config struct {
	Node Node
	// Dark asks the system whether the machine is in a dark wake. It is nil for a system that has none.
	Dark  func() (bool, error)
	Clock task.Clock
	Log   *slog.Logger
}

// wakefulness is a system's answer to Config.Dark.
type wakefulness int

const (
	notAsked wakefulness = iota
	fullyAwake
	inDarkWake
	noAnswer
)

// Watch tells a node when to sleep and when to work again. It implements "a dark wake is no waking" (docs/internals/laws.md).
type Watch struct {
	cfg  Config
	dark atomic.Bool

	mu       async.Turn // guards the fields below, and is held during the calls of Node
	asleep   bool
	hasSlept bool          // the machine has slept since the node has prepared for it
	unsure   bool          // the node works, but has started or slept since it last knew that the machine is fully awake
	slept    time.Duration // task.TotalSleep at the last look
	notices  int           // counts the system's notices, which overrule an answer that was under way
	answer   wakefulness
	since    time.Duration // since when the system has given that answer (Clock.Awake)
}

// New returns a Watch.
func New(cfg Config) *Watch {
	return &Watch{cfg: cfg, unsure: cfg.Dark != nil, slept: task.TotalSleep(cfg.Clock)}
}

// Sleeps must be called when the system announces a sleep. It returns when the node is ready.
func (w *Watch) Sleeps(ctx context.Context, budget time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.notices++
	w.cfg.Log.Info("this machine goes to sleep", "within", budget.String())
	w.sleep(ctx, budget)
}

// Woke must be called when the system announces that it is fully awake, or that the sleep was called off.
func (w *Watch) Woke() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.notices++
	w.wake()
}

// InDarkWake reports whether the machine runs, but is not fully awake. It does not block.
func (w *Watch) InDarkWake() bool { return w.dark.Load() }

// Run makes up for the notices that the system does not send, until ctx ends.
func (w *Watch) Run(ctx context.Context) error {
	for {
		w.look(ctx)
		if !async.Tick(ctx, w.cfg.Clock, lookEvery) {
			return nil
		}
	}
}

func (w *Watch) look(ctx context.Context) {
	w.mu.Lock()
	w.noteSleep()
	mustAsk, notices := w.asleep || w.unsure, w.notices
	w.mu.Unlock()
	if !mustAsk {
		return
	}
	answer := w.ask() // without the lock, so that a notice never waits for it

	w.mu.Lock()
	defer w.mu.Unlock()
	if notices != w.notices || w.noteSleep() {
		return
	}
	now := w.cfg.Clock.Awake()
	if answer != w.answer {
		w.answer, w.since = answer, now
	}
	if w.asleep {
		w.considerWaking(now - w.since)
	} else {
		w.considerSleeping(ctx, now-w.since)
	}
}

func (w *Watch) ask() wakefulness {
	if w.cfg.Dark == nil {
		return fullyAwake
	}
	dark, err := w.cfg.Dark()
	switch {
	case err != nil:
		return noAnswer
	case dark:
		return inDarkWake
	}
	return fullyAwake
}

// noteSleep reports whether the machine has slept since the last look. Earlier answers are then out of date. The caller holds mu.
func (w *Watch) noteSleep() bool {
	slept := task.TotalSleep(w.cfg.Clock)
	hasSlept := slept-w.slept >= shortestSleep
	w.slept = slept
	if !hasSlept {
		return false
	}
	w.answer = notAsked
	if w.asleep {
		w.hasSlept = true
		return true
	}
	w.unsure = w.cfg.Dark != nil
	w.cfg.Node.Slept()
	return true
}

// considerWaking puts a sleeping node back to work if the system's answer has been steady for long enough. The caller holds mu.
func (w *Watch) considerWaking(steady time.Duration) {
	hasDarkWakes := w.cfg.Dark != nil
	w.dark.Store(w.answer == inDarkWake || w.answer == noAnswer && w.hasSlept)
	switch {
	case w.answer == fullyAwake && w.hasSlept && hasDarkWakes && steady >= wokeAfter:
		w.cfg.Log.Info("this machine is fully awake, although the system has not said so; resuming work")
	case w.answer == fullyAwake && steady >= calledOffAfter:
		w.cfg.Log.Info("the announced sleep did not happen; resuming work")
	case w.answer == noAnswer && steady >= unknownAfter:
		w.cfg.Log.Warn("this machine has stayed awake, but does not say whether fully; resuming work")
	default:
		return
	}
	w.wake()
}

// considerSleeping lets a working node sleep if its machine turns out to be in a dark wake. The caller holds mu.
func (w *Watch) considerSleeping(ctx context.Context, steady time.Duration) {
	if steady < darkAfter {
		return
	}
	w.unsure = false
	if w.answer == inDarkWake {
		w.cfg.Log.Info("this machine is in a dark wake; it takes no work until it is fully awake")
		w.sleep(ctx, darkBudget)
		w.dark.Store(true)
	}
}

func (w *Watch) sleep(ctx context.Context, budget time.Duration) {
	if w.asleep { // the waking in between has gone unnoticed, and the node is still prepared
		w.answer = notAsked
		return
	}
	before := w.cfg.Clock.Awake()
	w.asleep = true
	w.hasSlept = false
	w.unsure = false
	w.answer = notAsked
	w.slept = task.TotalSleep(w.cfg.Clock)
	w.cfg.Node.Sleep(ctx, budget)
	w.cfg.Log.Info("ready to sleep", "after", (w.cfg.Clock.Awake() - before).Round(time.Millisecond).String())
}

func (w *Watch) wake() {
	w.asleep = false
	w.unsure = false
	w.answer = notAsked
	w.slept = task.TotalSleep(w.cfg.Clock)
	w.dark.Store(false)
	w.cfg.Node.Woke()
}
