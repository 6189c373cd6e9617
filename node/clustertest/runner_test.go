package clustertest

import (
	"cmp"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/node/worker"
	"lanjobs/task"
	"lanjobs/task/runner"
	"lanjobs/task/system/async"
)

type conn = net.Conn

// slots is how many tasks each machine may run at once.
const slots = 2

// fakeRunner runs simulated processes in virtual time, with a guard that kills at the deadline.
type fakeRunner struct {
	m      *machine
	worker *worker.Worker
	exits  chan runner.Exit
	lag    time.Duration // delay before deadlines are checked after a frozen machine resumes

	mu      sync.Mutex
	paused  bool // true while the tasks are paused; their node keeps running
	off     bool
	procs   map[task.ExecutionID]*process
	changed chan struct{}
	wg      sync.WaitGroup
	ctx     context.Context
	cancel  context.CancelFunc

	slots    task.SlotQueue
	waiting  map[task.Fence]*process // those in the slot queue that have not started
	held     []runner.Exit           // successes that wait for further ones
	enqueued int                     // how many attempts have entered the slot queue

	stopTime time.Duration // how long a task needs to end after SIGTERM

	programs []string // what the machine's owner runs
}

var _ worker.Runner = (*fakeRunner)(nil)

// process is one simulated attempt: it saves a checkpoint after each step.
type process struct {
	r         *fakeRunner
	a         task.Assignment
	deadlines atomic.Pointer[task.Deadlines]
	step      uint64
	steps     uint64
	stop      chan task.Outcome
	batch     bool // it takes items instead
	canMove   bool // see task.StageSpec.CanMove
	script    string
	outputs   []task.KV
	over      bool // guarded by r.mu
}

// overdue returns how long the process has run past its deadline, or a negative value. A machine that was frozen gets a short
// grace period.
func (p *process) overdue() time.Duration {
	late := p.r.m.clock.Boot().Sub(p.deadlines.Load().Kill)
	return min(late, p.r.m.clock.RunsFor()-thawGrace)
}

// lapsed reports whether the process is past its deadline and still runs only because its frozen machine has just resumed.
func (p *process) lapsed() bool {
	return p.r.m.clock.Boot() >= p.deadlines.Load().Kill && p.r.m.clock.RunsFor() <= thawGrace
}

// late reports whether the node's deadline for the lease has passed.
func (p *process) late() bool { return p.r.m.clock.Boot() >= p.deadlines.Load().End }

func newFakeRunner(m *machine) *fakeRunner {
	ctx, cancel := context.WithCancel(context.Background())
	return &fakeRunner{m: m, exits: make(chan runner.Exit, 64), lag: m.c.guardLag, procs: map[task.ExecutionID]*process{}, waiting: map[task.Fence]*process{},
		changed: make(chan struct{}), ctx: ctx, cancel: cancel}
}

func (r *fakeRunner) begin() { r.wg.Go(r.guard) }

// guard kills processes at their deadlines. It reacts with a short delay after a frozen machine resumes.
func (r *fakeRunner) guard() {
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-r.m.clock.After(guardTick / 2):
		}
		if r.m.clock.RunsFor() < r.lag {
			continue
		}
		r.mu.Lock()
		if ends := r.held; len(ends) > 0 {
			r.held = nil
			r.wg.Go(func() { r.tell(ends...) })
		}
		for _, f := range r.slots.Overdue(r.m.clock.Boot()) {
			r.withdraw(f, runner.Exit{Outcome: task.NoSlot(), NoSlot: true})
		}
		for _, p := range r.procs {
			if r.m.clock.Boot() >= p.deadlines.Load().Kill {
				r.kill(p, task.Outcome{End: task.EndLeaseLost})
			}
		}
		r.mu.Unlock()
	}
}

// kill ends a process. The caller holds mu.
func (r *fakeRunner) kill(p *process, o task.Outcome) {
	if p.over {
		return
	}
	p.over = true
	r.m.c.oracle.end(p)
	p.stop <- o
	if !r.off {
		r.launchAll(r.slots.Ended(p.a.Fence))
	}
}

func (r *fakeRunner) Start(a *task.Assignment, spec *task.Spec, d task.Deadlines) error {
	return r.start(a, spec, d, r.launch)
}

// start prepares an attempt, and passes it to take with mu held.
func (r *fakeRunner) start(a *task.Assignment, spec *task.Spec, d task.Deadlines, take func(*process)) error {
	if err := r.m.disk.write(); err != nil {
		return err
	}
	if r.m.clock.Boot() >= d.Term {
		return task.ErrStaleFence // the lease ran out during the slow disk write, so the task must not start
	}
	p := &process{r: r, a: *a, steps: 6, batch: spec.Stages[a.Stage].Size > 0, script: spec.Stages[a.Stage].Run, stop: make(chan task.Outcome, 1)}
	p.canMove = spec.Stages[a.Stage].CanMove()
	p.deadlines.Store(&d)
	if a.Checkpoint != nil {
		p.step = a.Checkpoint.Seq
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.off {
		return task.ErrConflict
	}
	take(p)
	return nil
}

// launch starts a process. The caller holds mu.
func (r *fakeRunner) launch(p *process) {
	r.procs[p.a.Execution()] = p
	running := 0
	for _, q := range r.procs {
		if !q.over {
			running++
		}
	}
	if running > slots {
		r.m.c.oracle.t.Errorf("%s runs %d tasks in %d slots", r.m.id, running, slots)
	}
	r.m.c.oracle.begin(p)
	r.wg.Go(p.run)
}

// run is the process: a step, a checkpoint, the next step.
func (p *process) run() {
	r, outcome := p.r, task.Outcome{End: task.EndExited}
	if p.batch {
		outcome = p.takeItems()
	} else if p.script == quick || p.script == mixed {
		outcome, p.steps = p.runQuickly(), 0
	}
	for !p.batch && p.step < p.steps {
		select {
		case o := <-p.stop:
			r.exit(p, o)
			return
		case <-r.ctx.Done():
			return
		case <-r.m.clock.After(time.Duration(r.m.c.pace*(500+p.a.Shard%7*100)) * time.Millisecond):
		}
		if !r.awaitTurn() {
			return
		}
		r.mu.Lock()
		if !p.over {
			r.m.c.oracle.act(p)
		}
		r.mu.Unlock()
		p.save()
		if r.m.c.between != nil {
			r.m.c.between(p)
		}
	}
	r.mu.Lock()
	if !p.over {
		isLate := p.late()
		if isLate {
			r.m.c.oracle.endedLate(p)
		}
		succeeded := outcome.End == task.EndExited && outcome.ExitCode == 0
		if isLate && succeeded && p.canMove { // as the real runner judges it: TestALateSuccessDoesNotCount in task/runner
			outcome = task.Outcome{End: task.EndLeaseLost}
			p.outputs = nil
		}
		r.kill(p, outcome)
	}
	r.mu.Unlock()
	select {
	case o := <-p.stop:
		r.exit(p, o)
	case <-r.ctx.Done(): // the power was cut
	}
}

// save saves a checkpoint, even if the lease has ended: a process does not know that.
func (p *process) save() {
	r := p.r
	superseded, late := r.m.c.oracle.superseded(p), p.late()
	ctx, cancel := context.WithTimeout(r.ctx, 2*time.Second) // a process that is cut off works on
	defer cancel()
	seq, err := r.worker.Backend().Checkpoint(ctx, &p.a, task.CheckpointSave{Data: []byte{byte(p.step + 1)}})
	if err == nil {
		// Check the deadline again, because the lease may have been renewed during the request.
		r.m.c.oracle.acknowledged(p, seq, superseded, late && p.late())
		p.step = seq
	} else if late {
		r.m.c.oracle.lateWrite()
	}
}

func (r *fakeRunner) exit(p *process, o task.Outcome) {
	r.mu.Lock()
	r.held = append(r.held, runner.Exit{Assignment: p.a, Outcome: o, Outputs: p.outputs})
	var ends []runner.Exit
	if o.End != task.EndExited || len(r.held) >= r.slots.Waiting() {
		ends, r.held = r.held, nil
	}
	r.mu.Unlock()
	r.tell(ends...)
}

func (r *fakeRunner) tell(ends ...runner.Exit) {
	for _, e := range ends {
		select {
		case r.exits <- e:
		case <-r.ctx.Done():
		}
	}
}

func (r *fakeRunner) Extend(x task.ExecutionID, d task.Deadlines) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p := cmp.Or(r.procs[x], r.waiting[x.Fence()]); p != nil {
		later := p.deadlines.Load().Later(d)
		p.deadlines.Store(&later)
	}
}

func (r *fakeRunner) Shorten(x task.ExecutionID, d task.Deadlines) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p := cmp.Or(r.procs[x], r.waiting[x.Fence()]); p != nil {
		p.deadlines.Store(&d)
	}
}

func (r *fakeRunner) HandlesSIGTERM(task.ExecutionID) bool { return false }

func (r *fakeRunner) Fetches(task.ExecutionID) bool { return false }

func (r *fakeRunner) Preparing() bool { return false }

func (r *fakeRunner) Stop(x task.ExecutionID, reason task.StopReason, _ task.Millis) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.withdraw(x.Fence(), runner.Exit{Outcome: task.Outcome{End: reason.End()}})
	p, takes := r.procs[x], r.stopTime
	if p == nil {
		return
	}
	if takes == 0 {
		r.kill(p, task.Outcome{End: reason.End()})
		return
	}
	r.wg.Go(func() {
		if async.Sleep(r.ctx, r.m.clock, takes) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.kill(p, task.Outcome{End: reason.End()})
		}
	})
}

// stopTakes sets how long tasks need to end after SIGTERM.
func (r *fakeRunner) stopTakes(d time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopTime = d
}

func (r *fakeRunner) Exits() <-chan runner.Exit { return r.exits }
func (r *fakeRunner) Held() []runner.Held       { return nil }
func (r *fakeRunner) Resume()                   {}
func (r *fakeRunner) Forget(x task.ExecutionID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.procs, x)
}

// pause stops the tasks, or lets them go on.
func (r *fakeRunner) pause(on bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.paused = on
	close(r.changed)
	r.changed = make(chan struct{})
}

// awaitTurn waits while the machine is suspended or frozen, or the tasks are paused. It returns false if the power was cut.
func (r *fakeRunner) awaitTurn() bool {
	for r.m.clock.Await(r.ctx) {
		r.mu.Lock()
		paused, changed := r.paused, r.changed
		r.mu.Unlock()
		if !paused {
			return true
		}
		select {
		case <-changed:
		case <-r.ctx.Done():
		}
	}
	return false
}

// powerOff ends all processes at once, without an exit.
func (r *fakeRunner) powerOff() {
	r.mu.Lock()
	r.off = true
	for _, p := range r.procs {
		if !p.over {
			p.over = true
			r.m.c.oracle.end(p)
		}
	}
	r.mu.Unlock()
	r.cancel()
	r.wg.Wait()
}
