package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// chooseMachine returns the machine for the current shard, or nil if the shard must wait. At least one machine must have free
// capacity.
func (p *placer) chooseMachine(c *cursor) *member {
	switch history := c.history(); {
	case c.spec().Broadcast:
		pinned := c.job.PinnedTo(c.stage, c.shard)
		if i := slices.IndexFunc(c.fit.candidates, func(m candidate) bool { return m.id == pinned }); i >= 0 {
			return c.fit.ifRoom(c.fit.candidates[i].member)
		}
		return nil
	case len(history) > 0:
		return p.chooseForRetry(c, history)
	case c.fit.ordinary().anyRoom():
		return p.balance(c, c.fit.ordinary())
	}
	return c.fit.lead()
}

// chooseForRetry returns the machine for a shard that has run before, or nil if the shard must wait. It tries these machines in order:
//
//  1. machines on which the shard has neither failed nor lost its lease
//  2. machines on which the shard only lost its lease
//  3. the leader's own machine
//  4. machines on which the shard has failed, unless mustAvoid forbids that and another machine fits
func (p *placer) chooseForRetry(c *cursor, history []task.AttemptRecord) *member {
	others, home := c.fit.ordinary(), c.job.Spec.Home.Node
	clean := others.without(history)
	if clean.anyRoom() {
		return p.balance(c, clean)
	}
	failed := func(node task.NodeID) bool { return failures(history, node) > 0 }
	if m := others.excluding(failed).leastLoaded(home); m != nil {
		return m
	}
	useLeader := clean.full() && c.fit.spare()
	if useLeader && !troubled(history, p.Self) {
		return c.fit.lead()
	}
	if len(clean.candidates) == len(others.candidates) {
		return nil
	}
	fitsElsewhere := len(c.fit.excluding(failed).candidates) > 0
	avoid := func(node task.NodeID) bool { return fitsElsewhere && mustAvoid(c.job, c.stage, history, node) }
	if m := others.excluding(avoid).leastLoaded(home); m != nil {
		return m
	}
	if useLeader && !avoid(p.Self) {
		return c.fit.lead()
	}
	return nil
}

// without returns the machines on which a shard has neither failed nor lost its lease.
func (f *fit) without(history []task.AttemptRecord) *fit {
	return f.excluding(func(node task.NodeID) bool { return troubled(history, node) })
}

// mustAvoid reports whether a shard must not be retried on a machine, because it failed there twice or its exit code asks for another machine.
func mustAvoid(j *fsm.Job, stage int, history []task.AttemptRecord, node task.NodeID) bool {
	n := failures(history, node)
	return n >= 2 || n > 0 && j.Spec.Stages[stage].Retry.Judge(history[len(history)-1].Outcome) == task.VerdictElsewhere
}

// troubled reports whether a shard has failed or lost its lease on a node. If so, other nodes are tried first.
func troubled(history []task.AttemptRecord, node task.NodeID) bool {
	return slices.ContainsFunc(history, func(a task.AttemptRecord) bool {
		end := a.Outcome.End
		return a.Node == node && (a.Counted || lackedForItself(a) || end == task.EndNoRoom || end == task.EndLeaseLost || end == task.EndLeaseExpired || end == task.EndNotConfirmed || end.Crashed())
	})
}

// failures counts a shard's failed attempts on a node. A lack of disk space, a file or a program counts twice, so that the shard waits for
// another machine.
func failures(history []task.AttemptRecord, node task.NodeID) int {
	n := 0
	for _, a := range history {
		if a.Counted && a.Node == node {
			n++
		} else if (a.Outcome.End == task.EndNoRoom || lackedForItself(a)) && a.Node == node {
			n += 2
		}
	}
	return n
}
