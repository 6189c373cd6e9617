package clustertest

import (
	"fmt"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
)

// Timing tolerances of the rule checks.
const (
	// thawGrace is how long a task with an expired lease may run after its frozen machine resumes. The process that kills it was
	// frozen too.
	thawGrace = 250 * time.Millisecond
	// guardTick is how long after its deadline a task may be killed on a running machine.
	guardTick = 100 * time.Millisecond
	// expiryLate is how late a lease may expire, by the cluster clock.
	expiryLate = 10 * task.Second
)

// oracle sees every step of every simulated process and every event of every machine. It checks the rules (docs/internals/laws.md) that no single node
// can check, because they are about what happens elsewhere at the same moment.
type oracle struct {
	t     *testing.T
	diary *diary

	mu     sync.Mutex // guards all below
	acting map[task.ShardRef]map[*process]bool
	begun  map[task.ShardRef]task.Fence // token of each shard's newest process
	saved  map[task.ShardRef]uint64     // newest acknowledged checkpoint
	starts map[task.ExecutionID]int
	late   map[task.Fence]bool    // leases whose task exited by itself after its deadline
	worked map[task.Fence][]int64 // the items on which each attempt has worked

	shardStarts map[task.ShardRef]int // how many processes each shard has had

	events map[place]task.Event // the audit events on which all machines must agree
	last   place
	fence  task.Fence                  // the highest fence so far
	due    map[task.Fence]task.Instant // deadlines of the current leases
	holder map[shardKey]task.Fence
	done   map[shardKey]bool
	saves  map[shardKey]uint64 // newest committed checkpoint
	seen   tally
	hear   func(*task.Event) // called once for each event, by the first machine that has it
}

// place is the position of an event: the entry, and its number in it.
type place struct {
	index uint64
	n     int
}

func (p place) after(q place) bool { return p.index > q.index || p.index == q.index && p.n > q.n }

type shardKey struct {
	job   task.JobID
	stage string
	shard int
}

// tally counts what happened, to show that a test did anything.
type tally struct{ grants, expiries, refusals, saves, lateWrites, thawed int }

func newOracle(t *testing.T, d *diary) *oracle {
	return &oracle{t: t, diary: d, acting: map[task.ShardRef]map[*process]bool{}, begun: map[task.ShardRef]task.Fence{}, saved: map[task.ShardRef]uint64{},
		starts: map[task.ExecutionID]int{}, late: map[task.Fence]bool{}, worked: map[task.Fence][]int64{}, events: map[place]task.Event{}, due: map[task.Fence]task.Instant{},
		holder: map[shardKey]task.Fence{}, done: map[shardKey]bool{}, saves: map[shardKey]uint64{}, shardStarts: map[task.ShardRef]int{}}
}

// begin checks the start of a task. No attempt may start twice, and its fence must be the shard's highest so far. It must
// resume from the newest confirmed checkpoint or a later one.
func (o *oracle) begin(p *process) {
	o.mu.Lock()
	defer o.mu.Unlock()
	ref, tok := p.a.Ref(), p.a.Fence
	if o.starts[p.a.Execution()]++; o.starts[p.a.Execution()] > 1 {
		o.t.Errorf("execution %s started twice", p.a.Execution())
	}
	if tok <= o.begun[ref] {
		o.t.Errorf("%v starts with fence %d after %d", ref, tok, o.begun[ref])
	}
	o.shardStarts[ref]++
	o.begun[ref] = max(o.begun[ref], tok)
	if p.step < o.saved[ref] {
		o.t.Errorf("%v continues from checkpoint %d, but %d was confirmed", ref, p.step, o.saved[ref])
	}
	if o.acting[ref] == nil {
		o.acting[ref] = map[*process]bool{}
	}
	o.acting[ref][p] = true
}

// act checks that a task may do work now. No other task may be working on the same shard. The task's deadline must not have
// passed, unless its frozen machine has only just resumed.
func (o *oracle) act(p *process) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if over := p.overdue(); over > guardTick {
		o.t.Errorf("%s works on %v %s after its deadline, thawed for %s", p.r.m.id, p.a.Ref(), over, p.r.m.clock.RunsFor())
	}
	if !p.r.m.awake.holds() {
		o.t.Errorf("%s may fall asleep while it works on %v", p.r.m.id, p.a.Ref())
	}
	if p.lapsed() {
		o.seen.thawed++
		return // harmless, because the result of a task past its deadline is refused
	}
	for q := range o.acting[p.a.Ref()] {
		if q != p && q.r.m.clock.Runs() && !q.lapsed() {
			o.t.Errorf("two processes work on %v: %s with fence %d and %s with fence %d", p.a.Ref(), p.r.m.id, p.a.Fence, q.r.m.id, q.a.Fence)
		}
	}
}

func (o *oracle) end(p *process) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.acting[p.a.Ref()], p)
}

// superseded reports whether a process with a higher fence has started on the same shard.
func (o *oracle) superseded(p *process) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return p.a.Fence < o.begun[p.a.Ref()]
}

// acknowledged records an accepted checkpoint. It fails the test if, before the request, the task had been replaced by a newer
// attempt (superseded) or had passed its deadline (late).
func (o *oracle) acknowledged(p *process, seq uint64, superseded, late bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if superseded || late {
		o.t.Errorf("%s saved checkpoint %d of %v with fence %d, superseded %v, after its deadline %v", p.r.m.id, seq, p.a.Ref(), p.a.Fence, superseded, late)
	}
	o.saved[p.a.Ref()] = max(o.saved[p.a.Ref()], seq)
}

// lateWrite counts a checkpoint that was rightly refused.
func (o *oracle) lateWrite() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.seen.lateWrites++
}

// endedLate remembers a process that ended by itself after its deadline: its success must not count.
func (o *oracle) endedLate(p *process) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.late[p.a.Fence] = true
}

// audit checks the events of a machine's committed entries. Every machine must have the same events in the same order.
func (o *oracle) audit(m task.NodeID, events []task.Event) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range events {
		at := place{e.Index, e.N}
		if old, told := o.events[at]; told {
			if !reflect.DeepEqual(old, e) {
				o.t.Errorf("%s has another event at %v: %+v, not %+v", m, at, e, old)
			}
			continue
		}
		if !at.after(o.last) {
			o.t.Errorf("only %s has an event at %v: %+v", m, at, e)
		}
		o.events[at], o.last = e, at
		o.diary.noteEvent(&e)
		o.law(&e)
		if o.hear != nil {
			o.hear(&e)
		}
	}
}

// at returns a channel that gets a value at the nth event of a kind from now on, counted from 1.
func (o *oracle) at(kind task.EventKind, nth int) <-chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	count, fired := 0, make(chan struct{}, 1)
	o.hear = func(e *task.Event) {
		if e.Kind == kind {
			if count++; count == nth {
				fired <- struct{}{}
			}
		}
	}
	return fired
}

// law checks an audit event against the invariants of leases.
func (o *oracle) law(e *task.Event) {
	switch e.Kind {
	case task.EventLeaseGrant:
		o.grant(e)
	case task.EventLeaseConfirm, task.EventLeaseRenew:
		o.holds(e, "renewed")
		if e.Expiry < o.due[e.Fence] {
			o.t.Errorf("a renewal shortens lease %d", e.Fence)
		}
		o.due[e.Fence] = e.Expiry
	case task.EventLeaseExpire:
		o.holds(e, "expired")
		o.seen.expiries++
		switch due := o.due[e.Fence]; {
		case e.Clock < due:
			o.t.Errorf("lease %d expires at %d, but was renewed until %d", e.Fence, e.Clock, due)
		case e.Clock.Sub(due) > expiryLate:
			o.t.Errorf("lease %d expires %d ms late", e.Fence, e.Clock.Sub(due))
		}
		o.free(e)
	case task.EventLeaseRelease:
		o.holds(e, "released")
		o.free(e)
		if e.Reason != (task.Outcome{End: task.EndExited}).String() {
			return
		}
		for i, key := range keys(e) {
			o.done[key] = true
			if tok := e.Fence + task.Fence(i); o.late[tok] {
				o.t.Errorf("%v succeeded with fence %d, whose process ended after its deadline", key, tok)
			}
		}
	case task.EventCheckpoint:
		o.holds(e, "saved")
		o.seen.saves++
		key := keys(e)[0]
		if e.Seq <= o.saves[key] {
			o.t.Errorf("checkpoint %d of %v after %d", e.Seq, key, o.saves[key])
		}
		o.saves[key] = e.Seq
	case task.EventLeaseRefuse:
		o.seen.refusals++
	}
}

// grant checks a new lease: its fence is the highest, no other node holds the shard, and the shard has not succeeded
// before.
func (o *oracle) grant(e *task.Event) {
	o.seen.grants++
	if e.Fence <= o.fence {
		o.t.Errorf("fence %d is granted after %d", e.Fence, o.fence)
	}
	o.fence = max(e.Fence, e.LastFence)
	for i, key := range keys(e) {
		tok := e.Fence + task.Fence(i)
		if old := o.holder[key]; old != 0 {
			o.t.Errorf("%v is granted with fence %d while %d is valid", key, tok, old)
		}
		if o.done[key] {
			o.t.Errorf("%v is granted again after its success", key)
		}
		o.holder[key], o.due[tok] = tok, e.Expiry
	}
}

// holds checks that an audit event carries the current fences of its shards.
func (o *oracle) holds(e *task.Event, what string) {
	for i, key := range keys(e) {
		if tok := e.Fence + task.Fence(i); o.holder[key] != tok {
			o.t.Errorf("%v is %s with fence %d, but %d is valid", key, what, tok, o.holder[key])
		}
	}
}

func (o *oracle) free(e *task.Event) {
	for i, key := range keys(e) {
		delete(o.holder, key)
		delete(o.due, e.Fence+task.Fence(i))
	}
}

// keys returns the shards of an audit event. Their fences are consecutive.
func keys(e *task.Event) (out []shardKey) {
	ranges, err := task.ParseRanges(e.Shards)
	if err != nil {
		panic(fmt.Sprintf("event %+v: %v", e, err))
	}
	for _, r := range ranges {
		for k := r.First; k <= r.Last; k++ {
			out = append(out, shardKey{e.Job, e.Stage, k})
		}
	}
	slices.SortFunc(out, func(a, b shardKey) int { return a.shard - b.shard })
	return out
}
