package fsm

import (
	"cmp"
	"slices"

	"lanjobs/task"
)

// This file marks a node that keeps crashing as unstable, and says when it gets work again.

// CrashRows is the level from which a node reports how often it has crashed in a row, and an unstable node waits longer each time.
var CrashRows = task.Feature{Level: 8}

const (
	// firstCrashWait is how long an unstable node must go without a crash before it gets work again. The wait doubles with each repeat.
	firstCrashWait = 10 * task.Minute
	maxCrashWait   = task.Day
	maxMarks       = 10 // enough to reach maxCrashWait
	// marksForgottenAfter is how long an unstable node must go without a crash until its wait starts again at firstCrashWait.
	marksForgottenAfter = 7 * task.Day
)

// CrashRow is what a node knows about its crashes. The ledger cannot count them itself: it cannot tell a crash from a loss of power, and its
// uptime advances only with entries.
type CrashRow struct {
	Length int // how often the node has now crashed in a row
}

// CrashesInARow returns the number of consecutive crashes to show for a machine that is marked unstable. The crash counter may
// have been reset since, so the result is at least task.UnstableAfter.
func (n *Node) CrashesInARow() int { return max(n.Care.Crashes, task.UnstableAfter) }

// started updates the crash counter when a node starts, and reports whether the node has just become unstable. row may be nil.
func (c *Care) started(crashes int, row *CrashRow, uptime task.Millis) (unstable bool) {
	if crashes == 0 || uptime-c.Registered >= task.CrashRowEndsAfter {
		c.Crashes = 0
	}
	c.Crashes = min(c.Crashes+min(max(crashes, 0), maxRetries), maxRetries)
	if row != nil {
		c.Crashes = min(c.Crashes, max(row.Length, 0))
	}
	c.Registered = uptime
	unstable = c.Crashes >= task.UnstableAfter && !c.Unstable
	c.Unstable = c.Unstable || unstable
	if row == nil {
		return unstable
	}
	if unstable {
		c.countMark(uptime)
	}
	if c.Unstable && c.Crashes > 0 {
		c.Crashed = uptime
	}
	return unstable
}

func (c *Care) countMark(uptime task.Millis) {
	if uptime-c.Crashed >= marksForgottenAfter {
		c.Marks = 0
	}
	c.Marks = min(c.Marks+1, maxMarks)
}

// CrashWait returns how long an unstable node must go without a crash before it gets work again.
func (c *Care) CrashWait() task.Millis {
	return min(firstCrashWait<<max(c.Marks-1, 0), maxCrashWait)
}

// StableAt returns the cluster uptime at which an unstable node gets work again.
func (c *Care) StableAt() task.Millis { return cmp.Or(c.Crashed, c.Registered) + c.CrashWait() }

// storeMarks reports whether a node's record needs the level of CrashRows.
func (ns *Nodes) storeMarks() bool {
	return slices.ContainsFunc(ns.list, func(n *Node) bool { return n.Care.Marks != 0 || n.Care.Crashed != 0 })
}
