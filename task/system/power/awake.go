package power

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// InhibitPolicy says when lanjobs may keep a machine awake (serve --inhibit).
type InhibitPolicy string

// The values of InhibitPolicy.
const (
	InhibitAlways InhibitPolicy = "always" // keep the machine awake while a task runs
	InhibitMains  InhibitPolicy = "mains"  // keep the machine awake while a task runs, except on battery
	InhibitNever  InhibitPolicy = "never"
)

// InhibitPolicies are all policies, the default first.
var InhibitPolicies = []string{string(InhibitMains), string(InhibitAlways), string(InhibitNever)}

// A Lock keeps the machine awake until Release is called or this process exits. The channel Lost is closed if the operating
// system cancels the Lock. Lost is nil on systems that never do so.
type Lock struct {
	What    string // what is prevented, for example "sleep and idle"
	Partial bool   // some ways to sleep are not prevented, for lack of permission
	Release func()
	Lost    <-chan struct{}
}

// Inhibitor keeps this machine awake. SystemInhibitor returns the implementation for this operating system.
type Inhibitor interface {
	Take() (*Lock, error)
	// Check returns an error if the machine cannot be kept awake. It takes no lock, so Take may still fail.
	Check() error
}

const (
	// inhibitLinger is how long the machine is kept awake after the last attempt. Without it, a queue of short tasks would send the system
	// a hundred requests a second.
	inhibitLinger = time.Second
	// batteryTick is how often the power source is checked while a task runs.
	batteryTick = 15 * time.Second
	// inhibitRetry is the delay before a retry after the system has refused to keep the machine awake.
	inhibitRetry = time.Minute
)

type AwakeConfig struct {
	Policy    InhibitPolicy
	Inhibitor Inhibitor
	OnBattery func() bool // reports whether the machine runs on battery; may be nil
	Clock     task.Clock
	Log       *slog.Logger
}

// Awake keeps the machine awake while tasks run, if its owner allows it. If the node crashes, the machine may sleep; the restarted node
// prevents it again if tasks still run.
type Awake struct {
	cfg    AwakeConfig
	change chan struct{} // signals that tasks have started or ended

	mu     sync.Mutex // protects the fields below
	runs   bool
	finish bool // a running task has on_sleep: finish
	state  string
}

// NewAwake returns an Awake. It does nothing until Run is called.
func NewAwake(cfg AwakeConfig) *Awake {
	a := &Awake{cfg: cfg, change: make(chan struct{}, 1)}
	a.state = a.idle()
	return a
}

// Want says whether a task runs, and whether any of them has on_sleep: finish. It never blocks.
func (a *Awake) Want(runs, finish bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.runs != runs || a.finish != finish {
		a.runs, a.finish = runs, finish
		async.Wake(a.change)
	}
}

// State says whether the machine is kept awake, as the text of a task.Awake. It is "" if no task runs and the machine could be kept awake.
func (a *Awake) State() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.state
}

// Partial reports whether the system lets lanjobs prevent only some ways to sleep. To find out, it takes the inhibitor for a moment.
func (a *Awake) Partial() bool {
	if a.cfg.Policy == InhibitNever {
		return false
	}
	h, err := a.cfg.Inhibitor.Take()
	if err != nil {
		return false
	}
	h.Release()
	return h.Partial
}

// idle returns the text that State shows while no task runs.
func (a *Awake) idle() string {
	if a.cfg.Policy == InhibitNever {
		return task.Awake{Kind: task.AwakeNever}.String()
	}
	if err := a.cfg.Inhibitor.Check(); err != nil {
		return task.Awake{Kind: task.AwakeRefused, Detail: err.Error()}.String()
	}
	return ""
}

// Run takes and releases the sleep inhibitor as needed. When ctx ends, it releases the inhibitor and returns.
func (a *Awake) Run(ctx context.Context) error {
	var h holder
	defer h.release()
	for {
		wait := a.update(&h)
		var lost <-chan struct{}
		if h.hold != nil {
			lost = h.hold.Lost
		}
		timer := a.cfg.Clock.NewTimer(wait)
		select {
		case <-a.change:
		case <-lost:
			h.release()
		case <-timer.C():
		case <-ctx.Done():
			timer.Stop()
			return nil
		}
		timer.Stop()
	}
}

// holder tracks the sleep inhibitor that Awake.Run holds, and when to release or request it.
type holder struct {
	hold    *Lock
	idled   bool          // no task is running
	idle    time.Duration // when the last task ended, by Clock.Awake
	refused error
	retry   time.Duration // when to request the sleep inhibitor again after a refusal, by Clock.Awake
}

func (h *holder) release() {
	if h.hold != nil {
		h.hold.Release()
		h.hold = nil
	}
}

// update takes or releases the sleep inhibitor as needed. It returns how long to wait until the next call.
func (a *Awake) update(h *holder) (wait time.Duration) {
	a.mu.Lock()
	runs, finish := a.runs, a.finish
	a.mu.Unlock()
	now := a.cfg.Clock.Awake()
	if !runs {
		if !h.idled {
			h.idled, h.idle = true, now
		}
		if left := h.idle + inhibitLinger - now; left > 0 && h.hold != nil {
			return left
		}
		h.release()
		state := a.idle()
		a.setState(state)
		if state != "" { // the system's service may only be restarting, or not have started yet
			return inhibitRetry
		}
		return time.Hour
	}
	h.idled = false
	if why := a.forbidden(finish); why != "" {
		h.release()
		a.setState(why)
		return batteryTick
	}
	if h.hold == nil && (h.refused == nil || now >= h.retry) {
		h.hold, h.refused = a.cfg.Inhibitor.Take()
		if h.refused != nil {
			h.hold, h.retry = nil, now+inhibitRetry
		}
	}
	if h.hold == nil {
		a.setState(task.Awake{Kind: task.AwakeRefused, Detail: h.refused.Error()}.String())
		return min(batteryTick, max(h.retry-now, time.Second))
	}
	a.setState(task.Awake{Kind: task.AwakeHeld, Detail: h.hold.What}.String())
	return batteryTick
}

// forbidden returns why the --inhibit setting forbids keeping the machine awake now, or "" if it does not. A task with on_sleep:
// finish keeps the machine awake even on battery.
func (a *Awake) forbidden(finish bool) string {
	switch {
	case a.cfg.Policy == InhibitNever:
		return task.Awake{Kind: task.AwakeNever}.String()
	case a.cfg.Policy == InhibitMains && !finish && a.cfg.OnBattery != nil && a.cfg.OnBattery():
		return task.Awake{Kind: task.AwakeOnBattery}.String()
	}
	return ""
}

func (a *Awake) setState(state string) {
	a.mu.Lock()
	was := a.state
	a.state = state
	a.mu.Unlock()
	if was != state && state != "" {
		a.cfg.Log.Info("keeping this machine awake", "state", state)
	}
}
