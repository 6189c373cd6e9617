package worker

import (
	"cmp"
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
	awake Awake  // nil = nobody keeps the machine awake
	due   signal // wakes the renewer

	mu       sync.Mutex // guards all below, and every attempt
	attempts map[task.Token]*attempt
	slots    int
	closing  bool // the node is stopping and accepts no work
	disk     task.DiskTrouble
	short    shortLease
	counts   counts
	look     nextLook
}

// counts caches the numbers of attempts by state. Counting them at each start and end would be too slow.
type counts struct {
	queued    int
	live      int // attempts of which a process may exist
	finishing int // live ones that are to end before the machine sleeps
}

func newLeases(l *link, awake Awake, due signal) *leases {
	return &leases{link: l, awake: awake, due: due, attempts: map[task.Token]*attempt{}, slots: 1}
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

// setDisk records whether the disk works. A change restarts the parked poll, because it changes the number of offered slots.
func (l *leases) setDisk(t task.DiskTrouble) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.disk != t {
		l.disk = t
		l.link.askAgain()
	}
}

// renews reports whether leases are renewed. A machine whose disk fails lets its leases expire, so that others take over. Callers hold mu.
func (l *leases) renews() bool { return l.link.isRegistered() && !l.disk.EndsLeases() }

// put adds an attempt. Callers hold mu.
func (l *leases) put(a *attempt) {
	l.attempts[a.Token] = a
	a.gone = true // not counted yet
	l.change(a, func() { a.gone = false })
}

// change runs f, which modifies an attempt, and updates the counts. It tells Awake before the first process starts and after the last one
// ends. Callers hold mu.
func (l *leases) change(a *attempt, f func()) {
	before := l.counts
	l.count(a, -1)
	f()
	l.count(a, 1)
	if now := l.counts; l.awake != nil && (now.live > 0 != (before.live > 0) || now.finishing > 0 != (before.finishing > 0)) {
		l.awake.Want(now.live > 0, now.finishing > 0)
	}
}

func (l *leases) count(a *attempt, by int) {
	switch {
	case a.gone:
	case a.phase == phaseQueued:
		l.counts.queued += by
	case a.live():
		l.counts.live += by
		if a.onSleep == task.OnSleepFinish {
			l.counts.finishing += by
		}
	}
}

// setPhase moves an attempt to a phase. Callers hold mu.
func (l *leases) setPhase(a *attempt, p phase) { l.change(a, func() { a.phase = p }) }

// remove drops an attempt that has ended or will never start. Callers hold mu.
func (l *leases) remove(a *attempt) {
	l.change(a, func() { a.gone = true })
	a.wakeStarter()
	delete(l.attempts, a.Token)
}

// end removes an attempt whose report is queued for the leader. If the attempt had lost its lease, end restarts the long poll to offer
// the freed slot.
func (l *leases) end(t task.Token) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if a := l.attempts[t]; a != nil {
		l.remove(a)
		if a.fenced {
			l.link.askAgain()
		}
	}
}

func (l *leases) reattach(h runner.Held, now task.Boot) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.put(reattached(h, now))
}

// room returns how many slots are free; it is negative after slots were taken away. Callers hold mu.
func (l *leases) room() int {
	n := l.slots
	for _, a := range l.attempts {
		if a.takesSlot() {
			n--
		}
	}
	return n
}

// decline reports whether the node refuses new assignments, and returns the outcome to report for them. Callers hold mu.
func (l *leases) decline() (o task.Outcome, declines bool) {
	switch {
	case l.closing:
		return task.Outcome{End: task.EndShutdown}, true
	case l.link.isAsleep():
		return task.Outcome{End: task.EndDrained, Message: task.WentToSleep}, true
	case l.disk != "":
		return givenBack(l.disk), true
	}
	return o, false
}

// givenBack returns the outcome of an attempt that cannot start because the disk does not work.
func givenBack(d task.DiskTrouble) task.Outcome {
	return task.Outcome{End: task.EndDrained, Message: "the machine's disk " + d.String()}
}

// offer returns how many slots a poll offers, and how long it may be parked. It includes busy slots, because the leader subtracts this
// node's leases itself and so can reuse a slot as soon as its report arrives. It excludes slots whose process still runs after losing its
// lease.
func (l *leases) offer(now task.Boot) (want int, hold task.Millis) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, declines := l.decline(); !declines {
		want = l.slots
		for _, a := range l.attempts {
			if a.fenced && a.takesSlot() {
				want--
			}
		}
	}
	return max(want, 0), l.short.hold(now)
}

// admit queues the assignments from a poll. It skips known tokens, because the leader resends assignments that may have been lost. If the
// node accepts no work, admit returns reports that free the shards at once. It ignores assignments that do not fit into the queue; their
// leases expire unconfirmed.
func (l *leases) admit(as []task.Assignment, sent, now task.Boot, known func(task.Token) bool) (taken, left int, declined []task.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range as {
		if l.attempts[a.Token] != nil || known(a.Token) {
			continue
		}
		if o, declines := l.decline(); declines {
			declined = append(declined, endReport(&a, o))
			continue
		}
		if l.counts.queued >= l.slots {
			left++
			continue
		}
		at := newAttempt(a)
		at.sent, at.giveUp = sent, now.Add(a.FirstTTL.Duration())
		l.put(at)
		l.short.note(a.FirstTTL, now)
		taken++
	}
	return taken, left, declined
}

// registered gives up the leases that this node listed in its registration (held) but the leader did not confirm (keep). No new attempt
// can arrive in between, because one goroutine both registers and accepts assignments.
func (l *leases) registered(held, keep []task.Token, now task.Boot) (stops []stopOrder) {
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

// report returns the report of an attempt whose process has ended. A deferral overrides the exit status. In a stage whose machines take
// turns, turn is how long to delay the report in case the task is restarting this machine.
func (l *leases) report(e *runner.Exit) (r task.Report, turn time.Duration) {
	r = endReport(&e.Assignment, e.Outcome)
	r.Outputs = e.Outputs
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.attempts[r.Token]
	if a == nil {
		return r, 0
	}
	if a.deferred != nil {
		r.Outcome = task.Outcome{End: task.EndDeferred, Wait: *a.deferred, RunMillis: e.Outcome.RunMillis}
	}
	if r.Outcome.End == task.EndDrained && a.stop.reason == task.StopSleep {
		r.Outcome.Message = task.WentToSleep
	}
	if a.rolling && !a.fenced && r.Outcome.End != task.EndCancelled {
		turn = min(turnTime, a.ttl.Duration()/4)
	}
	return r, turn
}

// setDeferred notes that a task asked to run later. It returns false if the attempt is gone.
func (l *leases) setDeferred(t task.Token, wait task.Millis) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.attempts[t]
	if a != nil {
		a.deferred = &wait
	}
	return a != nil
}

// get returns the attempt of a token, nil if there is none.
func (l *leases) get(t task.Token) *attempt {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.attempts[t]
}

// holder returns the attempt of an execution and its deadlines, or nil if its lease has run out by the local clock.
func (l *leases) holder(x task.ExecutionID, now task.Boot) (*attempt, task.Deadlines) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if a := l.attempts[x.Token()]; a != nil && a.live() && a.believes(now) {
		return a, a.deadlines
	}
	return nil, task.Deadlines{}
}

// sorted returns all attempts in the order of their tokens, so that requests and logs do not vary by chance. Callers hold mu.
func (l *leases) sorted() []*attempt {
	out := make([]*attempt, 0, len(l.attempts))
	for _, a := range l.attempts {
		out = append(out, a)
	}
	slices.SortFunc(out, func(x, y *attempt) int { return cmp.Compare(x.Token, y.Token) })
	return out
}

// tokens returns the tokens of all attempts, in no order.
func (l *leases) tokens() []task.Token {
	l.mu.Lock()
	defer l.mu.Unlock()
	out := make([]task.Token, 0, len(l.attempts))
	for t := range l.attempts {
		out = append(out, t)
	}
	return out
}

// running returns the attempts of which a process may exist.
func (l *leases) running() (out []task.ExecutionID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range l.attempts {
		if a.live() {
			out = append(out, a.Execution())
		}
	}
	return out
}

// all reports whether a condition holds for every attempt.
func (l *leases) all(ok func(*attempt) bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range l.attempts {
		if !ok(a) {
			return false
		}
	}
	return true
}

// nothing is false for every attempt, so all(nothing) reports whether there are no attempts.
func nothing(*attempt) bool { return false }
