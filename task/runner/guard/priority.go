package guard

import (
	"time"

	"lanjobs/task/system/async"
)

// This file decides when the guard looks at the CPU priority of a running attempt. See "The owner comes first" in the package comment.

const (
	// lowerAfter is the age from which the samples of an attempt also adjust its priority. So short tasks cost nothing.
	lowerAfter = time.Second
	// lowerAfterCPU is the CPU time from which its autogroups are lowered. A task that only waits takes nothing from the owner, and at a
	// stop it would delay the restoring of the others.
	lowerAfterCPU = 200 * time.Millisecond
)

// priorityState is an attempt's part of the queue of adjustPriorities.
type priorityState struct {
	isDue        bool // the attempt is in the queue
	mayBeLowered bool // it has been there before
	noneEscaped  bool // all its threads had the nice value of tasks; only adjustPriorities uses this, without mu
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

// restorePriority queues an attempt that was told to stop. The caller holds mu.
func (g *guard) restorePriority(a *attempt) {
	if a.priority.mayBeLowered {
		a.priority.isDue = true
		async.Wake(g.prioritiesDue)
	}
}
