package guard

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sys/unix"

	"lanjobs/task/runner/process"
	"lanjobs/task/system/async"
)

// adjustPriorities adjusts the attempts that are due, one at a time, because the kernel limits how often it changes an autogroup.
func (g *guard) adjustPriorities(ctx context.Context) {
	for async.Wait(ctx, g.prioritiesDue) {
		for a := g.nextToAdjust(); a != nil; a = g.nextToAdjust() {
			if errors.Is(g.adjustPriority(a), process.ErrTooSoon) {
				g.mu.Lock()
				a.priority.isDue = true
				g.mu.Unlock()
				<-g.clock.After(process.AutogroupPause)
			}
		}
	}
}

// nextToAdjust takes an attempt out of the queue, or returns nil. Those that were told to stop go first, because their time is short.
func (g *guard) nextToAdjust() (next *attempt) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, a := range g.children.mains {
		if a.priority.isDue && (next == nil || a.stop.reason != "") {
			next = a
		}
	}
	if next != nil {
		next.priority.isDue = false
	}
	return next
}

// adjustPriority gives the processes of an attempt the priority that they should have now.
func (g *guard) adjustPriority(a *attempt) error {
	pids := slices.Concat(a.pids(), a.orphans())
	procs, _ := process.SplitAgents(readAll(pids), a.pid)
	computes := useOf(pids).CPU >= lowerAfterCPU
	g.mu.Lock()
	isAlive := a.alive() // after the end, its control group may belong to another attempt
	isStopping := a.stop.reason != ""
	needsShare := a.priority.needsShare || a.launch.KeepsShare
	g.mu.Unlock()
	switch {
	case !isAlive:
		return nil
	case isStopping:
		return process.RestoreAutogroups(procs)
	}
	if !a.priority.noneEscaped {
		a.priority.noneEscaped = !process.LowerEscaped(procs, a.pid)
	}
	switch {
	case needsShare && a.priority.isLowered:
		err := process.RestoreAutogroups(procs)
		a.priority.isLowered = err != nil
		return err
	case needsShare, !computes:
		return nil
	}
	a.priority.isLowered = true
	return process.LowerAutogroups(procs)
}

// orphans returns the processes of a running attempt that pids misses, as far as their session, tag or mark tells.
func (a *attempt) orphans() (pids []int) {
	if a.group != nil || a.launch.Container != nil {
		return nil
	}
	adopted, _ := process.Orphans()
	for _, pid := range adopted {
		session, _ := unix.Getsid(pid) // -1 if it has ended
		if session == a.pid || process.TagOf(pid) == a.pid || process.HasMark(pid, a.launch.Mark) {
			pids = append(pids, pid)
			pids = append(pids, process.Descendants(pid)...)
		}
	}
	return pids
}
