package guard

import (
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// This file decides when the guard looks at the CPU priority of a running attempt. See "The owner comes first" in the package comment.

const (
	// lowerAfter is the age from which the samples of an attempt also adjust its priority. So short tasks cost nothing.
	lowerAfter = time.Second
	// lowerAfterCPU is the CPU time from which its autogroups are lowered. A task that only waits takes nothing from the owner, and at a
	// stop it would delay the restoring of the others.
	lowerAfterCPU = 200 * time.Millisecond
	// loweredPart is the part of a time limit for which an attempt may be lowered, as a divisor. Beside one busy program, it gets a fifth of its
	// usual share. So it loses at most 8 % of its time.
	loweredPart = 10
)

// priorityState is an attempt's part of the queue of adjustPriorities.
type priorityState struct {
	isDue        bool // the attempt is in the queue
	mayBeLowered bool // it has been there before
	needsShare   bool // it has used up the loweredPart of a time limit

	// Only adjustPriorities uses these, without mu.
	noneEscaped bool // all its threads had the nice value of tasks
	isLowered   bool // its autogroups may have that value
}

// lowerPriority queues an attempt that is being sampled, if it is old enough. The caller holds mu.
func (g *guard) lowerPriority(a *attempt, age time.Duration) {
	keepsPriority := !g.cfg.LowPriority || a.launch.LeaveRunning // a service must answer its users
	if keepsPriority || age < lowerAfter {
		return
	}
	a.priority.mayBeLowered = true
	a.priority.isDue = true
	async.Wake(g.prioritiesDue)
}

// watchTimeLimits gives an attempt its share of the CPU back for good, once it has used up the loweredPart of its timeout or stall_timeout.
// Both start again with progress, so a task that stays far from them stays lowered. The caller holds mu.
func (g *guard) watchTimeLimits(a *attempt, now task.Boot) {
	if a.priority.needsShare || a.frozen.on {
		return
	}
	timeout := a.launch.Timeout.Duration()
	stall := a.launch.StallTimeout.Duration()
	nearsTimeout := a.timeoutAt != 0 && timeout-a.timeoutAt.Sub(now) >= timeout/loweredPart
	nearsStall := stall > 0 && a.paused == 0 && g.clock.Awake()-a.heard >= stall/loweredPart
	if nearsTimeout || nearsStall {
		a.priority.needsShare = true
		g.restorePriority(a)
	}
}

// restorePriority queues an attempt that was told to stop, or needs its share. The caller holds mu.
func (g *guard) restorePriority(a *attempt) {
	if a.priority.mayBeLowered {
		a.priority.isDue = true
		async.Wake(g.prioritiesDue)
	}
}
