package worker

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner"
)

// leases tracks this node's attempts and their deadlines. It decides which to accept, stop or give back, and its callers carry that out. No
// method calls Control, Runner or Store, so the mutex is never held for long. exhaustive_test.go checks all short histories of this type.
type leases struct {
	link  *link
	awake Awake  // keeps the machine awake while tasks run; may be nil
	due   signal // wakes the goroutine that renews leases

	mu        sync.Mutex // guards the fields below and the fields of every attempt
	attempts  map[task.Fence]*attempt
	slots     int
	closing   bool // the node is stopping and accepts no work
	yields    bool // the machine gives way to its owner
	disk      task.DiskTrouble
	short     shortLease
	counts    counts
	nextCheck nextCheck
}

// counts caches the numbers of attempts by state. Counting them at each start and end would be too slow.
type counts struct {
	queued    int // attempts that wait for a slot
	slotless  int // attempts that need no slot, and that the starter has not seen yet
	busy      int // attempts that occupy a slot, or wait for one in the guard's slot queue
	enqueued  int // those of them that are in the slot queue, waiting or running
	live      int // attempts that are starting or running
	finishing int // starting or running attempts with on_sleep: finish
}

func newLeases(l *link, awake Awake, due signal) *leases {
	return &leases{link: l, awake: awake, due: due, attempts: map[task.Fence]*attempt{}, slots: 1}
}

func (l *leases) setSlots(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.slots = max(n, 0)
}

func (l *leases) setClosing(on bool) (was bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	was, l.closing = l.closing, on
	return was
}

// setDisk records whether the disk works. A change restarts the long poll for work, because a node with a failing disk offers no slots.
func (l *leases) setDisk(t task.DiskTrouble) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.disk != t {
		l.disk = t
		l.link.restartPoll()
	}
}

// renews reports whether leases are renewed. A machine whose disk fails lets its leases expire, so that others take over. Callers hold mu.
func (l *leases) renews() bool { return l.link.registered.Load() && !l.disk.EndsLeases() }

// put adds an attempt. Callers hold mu.
func (l *leases) put(a *attempt) {
	l.attempts[a.Fence] = a
	a.gone = true // keeps l.change from subtracting the new attempt, which was never counted
	l.change(a, func() { a.gone = false })
}

// where returns the attempts that match, sorted by fence so that requests and logs have a stable order. Callers hold mu.
func (l *leases) where(match func(*attempt) bool) (out []*attempt) {
	for _, a := range l.attempts {
		if match(a) {
			out = append(out, a)
		}
	}
	slices.SortFunc(out, func(x, y *attempt) int { return cmp.Compare(x.Fence, y.Fence) })
	return out
}

// find locks the mutex and returns the attempts that match, sorted by fence.
func (l *leases) find(match func(*attempt) bool) []*attempt {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.where(match)
}

func everyAttempt(*attempt) bool { return true }

// change runs f, which modifies an attempt, and updates the counts. It tells Awake before the first process starts and after the last one
// ends. Callers hold mu.
func (l *leases) change(a *attempt, f func()) {
	before := l.counts
	l.count(a, -1)
	f()
	l.count(a, 1)
	now := l.counts
	liveChanged := (now.live > 0) != (before.live > 0)
	finishingChanged := (now.finishing > 0) != (before.finishing > 0)
	if l.awake != nil && (liveChanged || finishingChanged) {
		l.awake.Want(now.live > 0, now.finishing > 0)
	}
}

func (l *leases) count(a *attempt, by int) {
	if !a.gone && a.takesSlot() && a.width > 0 {
		l.counts.enqueued += by
	}
	switch {
	case a.gone:
	case a.phase == phaseQueued && a.NoSlot:
		l.counts.slotless += by
	case a.phase == phaseQueued:
		l.counts.queued += by
	case a.live():
		l.counts.live += by
		if a.onSleep == task.OnSleepFinish {
			l.counts.finishing += by
		}
	}
	if !a.gone && a.takesSlot() {
		l.counts.busy += by
	}
}

// setPhase moves an attempt to a phase. Callers hold mu.
func (l *leases) setPhase(a *attempt, p phase) { l.change(a, func() { a.phase = p }) }

// remove drops an attempt that has ended or will never start. Callers hold mu.
func (l *leases) remove(a *attempt) {
	l.change(a, func() { a.gone = true })
	a.wakeStarter()
	delete(l.attempts, a.Fence)
}

// end removes an attempt whose report is queued for the leader. If the attempt had lost its lease, end restarts the long poll to offer
// the freed slot.
func (l *leases) end(t task.Fence) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if a := l.attempts[t]; a != nil {
		l.remove(a)
		if a.fenced {
			l.link.restartPoll()
		}
	}
}

func (l *leases) reattach(h runner.Held, now task.Boot) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.put(reattached(h, now))
}

// decline reports whether the node refuses new assignments, and returns the outcome to report for them. Callers hold mu.
func (l *leases) decline() (o task.Outcome, declines bool) {
	switch {
	case l.closing:
		return task.Outcome{End: task.EndShutdown}, true
	case l.link.asleep.Load():
		return task.Outcome{End: task.EndDrained, Message: task.WentToSleep}, true
	case l.disk != "":
		return diskOutcome(l.disk), true
	case l.yields:
		return yieldOutcome(), true
	}
	return o, false
}

// diskOutcome returns the outcome of an attempt that cannot start because the disk does not work.
func diskOutcome(d task.DiskTrouble) task.Outcome {
	return task.Outcome{End: task.EndDrained, Message: "the machine's disk " + d.String()}
}

// offer returns how many task slots the next long poll offers to the leader, and how long the poll may wait. The number includes
// busy slots, because the leader subtracts this node's leases itself. It excludes slots whose tasks still run without a lease.
func (l *leases) offer(now task.Boot) (want int, hold task.Millis) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, declines := l.decline(); !declines {
		want = l.slots - len(l.where(func(a *attempt) bool { return a.fenced && a.takesSlot() }))
	}
	return max(want, 0), l.short.hold(now)
}

// admit queues the attempts that the leader has assigned to this node. It skips duplicates, because the leader resends
// assignments that may have been lost. If the node accepts no work, admit returns reports that give the shards back at once. If
// the queue is full, admit ignores the remaining assignments, and their leases expire.
func (l *leases) admit(as []task.Assignment, sent, now task.Boot, known func(task.Fence) bool) (taken, left int, declined []task.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range as {
		if l.attempts[a.Fence] != nil || known(a.Fence) {
			continue
		}
		if o, declines := l.decline(); declines {
			declined = append(declined, notBegunReport(&a, o))
			continue
		}
		waiting := l.counts.queued + max(l.counts.busy-l.slots, 0)
		queueIsFull := waiting >= l.slots+task.MaxAhead(l.slots)
		if !a.NoSlot && queueIsFull {
			left++
			continue
		}
		at := newAttempt(a)
		at.sent = sent
		at.giveBackAt = now.Add(maxQueued)
		at.giveUp = now.Add(a.FirstTTL.Duration())
		l.put(at)
		l.short.note(a.FirstTTL, now)
		taken++
	}
	return taken, left, declined
}

// registered gives up the leases that this node listed in its registration (held) but the leader did not confirm (keep). No new attempt
// can arrive in between, because one goroutine both registers and accepts assignments.
func (l *leases) registered(held, keep []task.Fence, now task.Boot) (stops []stopOrder) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range held {
		if a := l.attempts[t]; a != nil && !slices.Contains(keep, t) {
			stops = append(stops, l.fence(a, now)...)
		}
	}
	l.link.setRegistered()
	return stops
}

// report builds the report of an attempt whose process has exited. If the task asked to run later, that replaces the exit status. In a
// broadcast with limited parallelism, turn is how long to delay the report in case the task is rebooting this machine.
func (l *leases) report(e *runner.Exit) (r task.Report, turn time.Duration) {
	r = endReport(&e.Assignment, e.Outcome)
	r.Outputs = e.Outputs
	r.Usage = e.Usage
	r.Printed = e.Printed
	r.Killed = e.Killed
	r.Changed = e.Changed
	r.Dropped = e.Dropped
	r.Warnings = e.Warnings
	r.Deleted = e.Deleted
	r.NotBegun = e.NotBegun
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.attempts[r.Fence]
	wasCancelled := r.Outcome.End == task.EndCancelled || a != nil && a.cancelled
	r.FilesFollow = wasCancelled && e.Unsaved != nil && l.link.mayKeepFiles()
	if a == nil {
		return r, 0
	}
	if a.deferred != nil {
		r.Outcome = task.Outcome{End: task.EndDeferred, Wait: *a.deferred, RunMillis: e.Outcome.RunMillis}
	}
	if a.deferred != nil && a.startsOnce { // this is the task's last attempt, and its caller wants to know how it exited
		r.Outcome.ExitCode, r.Outcome.Signal = e.Outcome.ExitCode, e.Outcome.Signal
	}
	if r.Outcome.End == task.EndDrained && a.stop.reason == task.StopSleep {
		r.Outcome.Message = task.WentToSleep
	}
	if r.Outcome.End == task.EndDrained && a.yield.released {
		r.Outcome.Message = yieldOutcome().Message
	}
	if a.rolling && !a.fenced && r.Outcome.End != task.EndCancelled {
		turn = min(rebootWait, a.ttl.Duration()/4)
	}
	return r, turn
}

// setDeferred notes that a task asked to run later. It returns false if the attempt is gone.
func (l *leases) setDeferred(t task.Fence, wait task.Millis) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.attempts[t]
	if a != nil {
		a.deferred = &wait
	}
	return a != nil
}

func (l *leases) get(t task.Fence) *attempt {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.attempts[t]
}

// holder returns a running attempt and its deadlines, or nil if the attempt's lease has expired by this machine's clock.
func (l *leases) holder(x task.ExecutionID, now task.Boot) (*attempt, task.Deadlines) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if a := l.attempts[x.Fence()]; a != nil && a.live() && a.valid(now) {
		return a, a.deadlines
	}
	return nil, task.Deadlines{}
}

// fences returns the fences of all attempts, unsorted.
func (l *leases) fences() []task.Fence {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.AppendSeq(make([]task.Fence, 0, len(l.attempts)), maps.Keys(l.attempts))
}

// none reports whether no attempt matches.
func (l *leases) none(match func(*attempt) bool) bool { return len(l.find(match)) == 0 }
