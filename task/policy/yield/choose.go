package yield

import (
	"slices"
	"time"

	"lanjobs/task"
)

const (
	// Young is the time up to which a task is cheaper to start again than to wait for.
	Young = 10 * time.Minute
	// MaxFrozen is how long a task stays frozen for programs or load, whose end nobody knows. Then it is released.
	MaxFrozen = 24 * time.Hour
	// hurry is the grace period of a task that auto releases while a person is waiting for the machine.
	hurry = 3 * task.Second / 2
)

// Task is what decides the fate of a running task on a machine that yields.
type Task struct {
	OnYield    task.OnYield
	StopGrace  task.Millis
	Resumes    bool // it has a checkpoint, or takes its items one by one
	HoldsGPU   bool // a frozen task would keep the GPU's memory
	StartsOnce bool // it has on_stop: fail, so a release would fail it
	Ran        time.Duration
	Frozen     time.Duration // how long it has been frozen now
}

// Choose returns what happens to a task while its machine yields for these causes, and its grace period if it is released.
func Choose(t Task, causes []task.YieldCause) (do task.OnYield, grace task.Millis) {
	has := func(rule task.YieldRule) bool {
		return slices.ContainsFunc(causes, func(c task.YieldCause) bool { return c.Rule == rule })
	}
	switch {
	case t.OnYield == task.OnYieldFinish:
		return task.OnYieldFinish, 0
	case t.OnYield == task.OnYieldRelease, t.Frozen >= MaxFrozen && !has(task.YieldFor) && !has(task.YieldHours):
	case t.OnYield == task.OnYieldFreeze, t.StartsOnce:
		return task.OnYieldFreeze, t.StopGrace
	case t.Ran >= Young && !t.HoldsGPU && !t.Resumes:
		return task.OnYieldFreeze, t.StopGrace
	case has(task.YieldFor):
		return task.OnYieldRelease, min(t.StopGrace, hurry)
	}
	return task.OnYieldRelease, t.StopGrace
}
