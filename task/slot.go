package task

import (
	"cmp"
	"slices"
)

// Turn says when an attempt may start that waits in the SlotQueue of its machine.
type Turn struct {
	Width int  `json:"width"` // how many attempts of the slot queue may run at once
	Until Boot `json:"until"` // the attempt is given back if it still waits at this time
}

// SlotQueue holds prepared attempts that wait for a slot (see Ahead), and counts those of them that run. It belongs to whoever starts the
// processes, so that one follows the other at once. The zero value is empty.
type SlotQueue struct {
	waiting []waiter // by fence
	running []Fence
	width   int
	newest  Fence // the attempt that has set width
}

type waiter struct {
	fence Fence
	until Boot
}

// Join adds an attempt, and returns those that start now. Attempts may arrive in any order; the width of the newest counts.
func (q *SlotQueue) Join(f Fence, t Turn) (start []Fence) {
	if f > q.newest || len(q.waiting)+len(q.running) == 0 {
		q.newest, q.width = f, t.Width
	}
	at, _ := slices.BinarySearchFunc(q.waiting, f, func(w waiter, f Fence) int { return cmp.Compare(w.fence, f) })
	q.waiting = slices.Insert(q.waiting, at, waiter{f, t.Until})
	return q.advance()
}

// Ended frees the slot of an attempt, and returns those that start now. It ignores an attempt that has no slot of the queue.
func (q *SlotQueue) Ended(f Fence) (start []Fence) {
	q.running = slices.DeleteFunc(q.running, func(r Fence) bool { return r == f })
	return q.advance()
}

func (q *SlotQueue) advance() (start []Fence) {
	for len(q.waiting) > 0 && len(q.running) < q.width {
		start = append(start, q.waiting[0].fence)
		q.running, q.waiting = append(q.running, q.waiting[0].fence), q.waiting[1:]
	}
	return start
}

// Withdraw removes an attempt that waits, and reports whether it did wait.
func (q *SlotQueue) Withdraw(f Fence) bool {
	before := len(q.waiting)
	q.waiting = slices.DeleteFunc(q.waiting, func(w waiter) bool { return w.fence == f })
	return len(q.waiting) < before
}

// Overdue returns the attempts that have waited too long. The caller withdraws them.
func (q *SlotQueue) Overdue(now Boot) (late []Fence) {
	for _, w := range q.waiting {
		if now >= w.until {
			late = append(late, w.fence)
		}
	}
	return late
}

// NextOverdue returns when the first attempt that waits will be overdue, or limit if that is earlier.
func (q *SlotQueue) NextOverdue(limit Boot) Boot {
	for _, w := range q.waiting {
		limit = min(limit, w.until)
	}
	return limit
}

// Waiting returns how many attempts wait.
func (q *SlotQueue) Waiting() int { return len(q.waiting) }

// AheadPerSlot is how many shards may wait on a machine for each of its slots.
const AheadPerSlot = 24

// NoSlot is the outcome of an attempt that has waited too long for a slot. Every version takes it as a move that costs nothing.
func NoSlot() Outcome {
	return Outcome{End: EndDrained, Message: "not started, because no slot became free"}
}

// MaxAhead returns how many shards may wait on a machine for a slot.
func MaxAhead(slots int) int { return min(AheadPerSlot*slots, MaxSlots) }

// MayWait reports whether the shards of a stage can be handed out ahead of time, as far as the job says. Their files must also be small
// (Assignment.SmallInputs).
func (st *StageSpec) MayWait() bool {
	unlimited := st.Parallelism == 0 && st.PerMachine == 0 && st.Resources == Resources{}
	// A lost machine repeats what it has not reported, and takes a lease from each shard that waited.
	repeatable := st.ShardKey == "" && !st.Success.FailFast && st.Retry.LeaseLosses >= DefaultRetry().LeaseLosses && !st.StartsOnce()
	// The run time says nothing about checkpoint files and containers. The other kinds of shards have an order or a machine of their own.
	plain := len(st.CheckpointFiles) == 0 && st.Image == "" && !st.Broadcast && len(st.Weights)+len(st.Prefer) == 0 && st.WeightColumn == ""
	return unlimited && repeatable && plain
}
