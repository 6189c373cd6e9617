package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// chooseSeat returns the index of the seat for the cursor's shard, or -1 if the shard must wait. The shard of a broadcast goes to its own
// node. For others the strategy chooses among the machines on which the shard has neither failed nor been lost. If none of these has room,
// the shard waits for one of them if it has failed twice on the others or its exit code asks for another machine; if there is no other
// machine, it returns to the same one. The leader's own machine is used last.
func (p *placer) chooseSeat(c *cursor) int {
	if !c.fit.anyRoom() {
		return -1
	}
	c.pick.last = c.queue.last
	if c.job.Spec.Stages[c.pick.stage].Broadcast {
		pinned := c.job.PinnedTo(c.pick.stage, c.pick.shard)
		i := slices.IndexFunc(c.fit.seats, func(s seat) bool { return s.id == pinned })
		if i < 0 || !c.fit.room(i) {
			return -1
		}
		return i
	}
	history := c.job.Shard(c.pick.stage, c.pick.shard).History()
	if len(history) > 0 {
		return p.retrySeat(c, history)
	}
	if others := c.fit.ordinary(); others.anyRoom() {
		return c.queue.strategy.choose(&c.pick, others)
	}
	return c.fit.lead() // anyRoom returned true, so this one has room
}

// ordinary returns the seats among which a strategy chooses.
func (f *fit) ordinary() *fit {
	if f.others != nil {
		return f.others
	}
	return f
}

func (p *placer) retrySeat(c *cursor, history []task.AttemptRecord) int {
	others := c.fit.ordinary()
	clean, at := others.without(history)
	if clean.anyRoom() {
		if i := c.queue.strategy.choose(&c.pick, clean); i >= 0 {
			return at[i]
		}
		return -1
	}
	if len(clean.seats) < len(others.seats) { // next, machines that lost the shard but on which it did not fail
		lost, at := others.excluding(func(node task.NodeID) bool { return failures(history, node) > 0 })
		if i := (leastLoaded{}).choose(&c.pick, lost); i >= 0 {
			return at[i]
		}
	}
	if clean.full() && c.fit.spare() && !troubled(history, p.Self) {
		return c.fit.lead()
	}
	if len(clean.seats) == len(others.seats) {
		return -1
	}
	out := func(task.NodeID) bool { return false }
	if elsewhere(c.fit, history) {
		out = func(node task.NodeID) bool { return mustAvoid(c.job, c.pick.stage, history, node) }
	}
	back, at := others.excluding(out)
	if i := (leastLoaded{}).choose(&c.pick, back); i >= 0 {
		return at[i]
	}
	if clean.full() && c.fit.spare() && !out(p.Self) {
		return c.fit.lead()
	}
	return -1
}

// without returns the seats on which a shard has neither failed nor been lost, and their indexes among all seats.
func (f *fit) without(history []task.AttemptRecord) (clean *fit, at []int) {
	return f.excluding(func(node task.NodeID) bool { return troubled(history, node) })
}

// excluding returns the seats that are not excluded, and their indexes among all seats.
func (f *fit) excluding(excluded func(task.NodeID) bool) (rest *fit, at []int) {
	rest = &fit{need: f.need}
	for i := range f.seats {
		if !excluded(f.seats[i].id) {
			rest.seats = append(rest.seats, f.seats[i])
			at = append(at, i)
		}
	}
	return rest, at
}

// mustAvoid reports whether a shard must wait instead of returning to a machine: it has failed there twice, or its exit code asks for
// another machine. A machine that only lost the shard is not avoided.
func mustAvoid(j *fsm.Job, stage int, history []task.AttemptRecord, node task.NodeID) bool {
	n := failures(history, node)
	return n >= 2 || n > 0 && j.Spec.Stages[stage].Retry.Judge(history[len(history)-1].Outcome) == task.VerdictElsewhere
}

// elsewhere reports whether there is a machine, busy or not, that fits the shard and on which it has not failed.
func elsewhere(f *fit, history []task.AttemptRecord) bool {
	return slices.ContainsFunc(f.seats, func(s seat) bool { return failures(history, s.id) == 0 })
}

// troubled reports whether a shard failed on a node or was lost by it. Then other nodes are tried first.
func troubled(history []task.AttemptRecord, node task.NodeID) bool {
	return slices.ContainsFunc(history, func(a task.AttemptRecord) bool {
		end := a.Outcome.End
		return a.Node == node && (a.Counted || end == task.EndNoRoom || end == task.EndLeaseLost || end == task.EndLeaseExpired || end == task.EndNotConfirmed || end.Crashed())
	})
}

// failures counts the attempts on a node that used up one of retry.attempts.
// One that found no room for its files counts twice, so that the shard waits for another machine.
func failures(history []task.AttemptRecord, node task.NodeID) int {
	n := 0
	for _, a := range history {
		if a.Counted && a.Node == node {
			n++
		} else if a.Outcome.End == task.EndNoRoom && a.Node == node {
			n += 2
		}
	}
	return n
}
