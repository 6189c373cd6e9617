package worker

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/runner"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// A small world is a step-by-step simulation of one shard, two machines and a leader. It uses the real lease code and the real replicated
// state. The search in exhaustive_test.go delays, duplicates and drops their messages. The same moves always produce the same world.

// smallTTL is the lease duration, and smallStep is one tick. After four ticks the lease has expired on a leader whose clock is 10 % fast,
// but not on a worker that keeps no safety margin.
const (
	smallTTL  = 10 * task.Second
	smallStep = 2350 * time.Millisecond
)

type smallWorld struct {
	ledger     *fsm.State
	terms      task.LeaseTerms
	index      uint64
	real       int     // ticks since the simulation began
	leaderRate float64 // speed of the leader's clock
	measured   time.Duration
	machines   [2]*smallMachine
	spent      int // faults so far
	lastFence  task.Fence
	grants     int
	limit      int // maximum number of ticks
	succeeded  task.Fence
	faults     []string
}

// smallMachine models one machine: the worker's leases, its requests in flight, and the guard's processes.
type smallMachine struct {
	id          task.NodeID
	rate        float64
	incarnation uint64
	frozen      bool
	leases      *leaseTable
	requests    *renewals
	waiting     map[task.Fence]<-chan struct{} // attempts that wait for their first lease renewal
	poll        *smallPoll
	renewals    []*smallRenewal
	register    *smallRegister
	ends        []task.Report // reports that the leader has not acknowledged
	strays      []fsm.Command // abandoned requests that may still reach the leader
	processes   map[task.Fence]*smallProcess
}

// smallProcess is a simulated task process with its deadlines.
type smallProcess struct {
	task.Assignment
	deadlines task.Deadlines
	kill      task.Boot
}

type smallPoll struct {
	incarnation uint64
	sent        task.Boot
	holding     []task.Fence
	reply       *transport.PollReply
}

type smallRenewal struct {
	*renewal
	incarnation uint64
	reply       *transport.RenewReply
}

type smallRegister struct {
	command *fsm.RegisterNode
	reply   []task.Fence
	handled bool
}

var smallTerms = task.LeaseTerms{TTL: smallTTL, Heartbeat: smallTTL / 10, StopGrace: task.Second}

// smallAuto are terms of an automatic lease that begins with smallTTL.
var smallAuto = task.LeaseTerms{TTL: 10 * smallTTL, Heartbeat: smallTTL, StopGrace: 10 * task.Second, Auto: true}

func newSmallWorld(terms task.LeaseTerms, leaderRate, holderRate float64) *smallWorld {
	w := &smallWorld{ledger: fsm.New(), terms: terms, leaderRate: leaderRate, limit: math.MaxInt}
	spec := task.Spec{Name: "small", Stages: []task.StageSpec{{Name: task.DefaultStage, Command: []string{"x"}, Shards: 1, Lease: terms, Retry: task.DefaultRetry(), When: task.WhenSuccess}}}
	text, err := json.Marshal(spec)
	if err != nil {
		panic(err)
	}
	for i := range w.machines {
		m := &smallMachine{id: task.NodeID(fmt.Sprintf("m%d", i)), rate: holderRate, incarnation: 1, processes: map[task.Fence]*smallProcess{}}
		m.newAgent()
		m.leases.link.setRegistered()
		w.machines[i] = m
		w.commit(&fsm.RegisterNode{Info: m.info(), Incarnation: 1})
	}
	r := w.commit(&fsm.SubmitJob{RequestID: "r", Job: "j1", Spec: text})[0]
	if w.shard() == nil {
		panic(fmt.Sprint("not taken: ", r.Err))
	}
	return w
}

func (m *smallMachine) info() task.NodeInfo {
	return task.NodeInfo{ID: m.id, Name: string(m.id), Slots: 1, Level: fsm.Level}
}

func (m *smallMachine) newAgent() {
	m.leases, m.waiting = newLeaseTable(&leaderLink{}, nil, nil), map[task.Fence]<-chan struct{}{}
	m.requests = &renewals{clock: memnet.NewClock(), leases: m.leases}
}

func (w *smallWorld) shard() *fsm.Shard {
	if j := w.ledger.Jobs.Get("j1"); j != nil {
		return j.Shard(0, 0)
	}
	return nil
}

func (w *smallWorld) fault(format string, args ...any) {
	w.faults = append(w.faults, fmt.Sprintf("after %d s: ", w.real)+fmt.Sprintf(format, args...))
}

// now is a machine's boot clock. It counts on while the machine is frozen.
func (w *smallWorld) now(m *smallMachine) task.Boot {
	return task.Boot(time.Hour + time.Duration(float64(w.real)*m.rate*float64(smallStep)))
}

func (w *smallWorld) led() time.Duration {
	return time.Duration(float64(w.real) * w.leaderRate * float64(smallStep))
}

// commit applies one Raft entry with the given commands and the time that has passed since the previous entry.
func (w *smallWorld) commit(commands ...fsm.Command) []fsm.Result {
	elapsed := min(task.MillisOf(w.led()-w.measured), fsm.MaxElapsed)
	w.measured = w.led()
	w.index++
	results, _ := w.ledger.ApplyEntry(w.index, &fsm.Entry{Leader: "l", Elapsed: elapsed, Commands: commands})
	return results
}

// tick advances all clocks by one step. Machines that are not frozen enforce their deadlines at once.
func (w *smallWorld) tick() {
	w.real++
	for _, m := range w.machines {
		if !m.frozen {
			w.enforce(m)
		}
	}
}

// enforce stops a machine's tasks at their deadlines, as the guard process and the worker do.
func (w *smallWorld) enforce(m *smallMachine) {
	now := w.now(m)
	m.guard(now)
	stops, _, ends := m.leases.enforce(now)
	m.carryOut(stops, now)
	m.resign(ends)
	m.guard(now)
}

// guard kills the simulated processes that have reached their deadline.
func (m *smallMachine) guard(now task.Boot) {
	for t, p := range m.processes {
		if now >= min(p.kill, p.deadlines.Kill) {
			m.exit(t, task.Outcome{End: task.EndLeaseLost})
		}
	}
}

// exit ends a process. It queues the report before it removes the lease, as the worker does.
func (m *smallMachine) exit(t task.Fence, o task.Outcome) {
	p := m.processes[t]
	delete(m.processes, t)
	m.ends = append(m.ends, endReport(&p.Assignment, o))
	m.leases.end(t)
}

func (m *smallMachine) carryOut(stops []stopOrder, now task.Boot) {
	for _, o := range stops {
		if p := m.processes[o.fence]; p != nil {
			p.kill = min(p.kill, now.Add(o.grace.Duration()))
		}
	}
	m.guard(now)
}

func (m *smallMachine) resign(ends []task.Report) {
	for _, r := range ends {
		m.ends = append(m.ends, r)
		m.leases.end(r.Fence)
	}
}

// launch assigns slots to queued attempts and starts those that may start.
func (w *smallWorld) launch(m *smallMachine) {
	now := w.now(m)
	for _, a := range (startPolicy{m.leases}).takeQueued(noSpec) {
		d, acked, ok := prepare(m.leases, a, w.terms, now)
		if ok {
			m.start(a, d, now)
		} else if acked != nil {
			m.waiting[a.Fence] = acked
		}
	}
}

// confirm starts the attempts whose first lease renewal was acknowledged.
func (w *smallWorld) confirm(m *smallMachine) {
	now := w.now(m)
	for t, acked := range m.waiting {
		select {
		case <-acked:
		default:
			continue
		}
		delete(m.waiting, t)
		a := m.leases.attempts[t]
		if a == nil {
			continue
		}
		if d, again, ok := (startPolicy{m.leases}).begin(a, now); ok {
			m.start(a, d, now)
		} else if again != nil {
			m.waiting[t] = again
		}
	}
}

func (m *smallMachine) start(a *attempt, d task.Deadlines, now task.Boot) {
	m.processes[a.Fence] = &smallProcess{Assignment: a.Assignment, deadlines: d, kill: d.Kill}
	later, stops := (startPolicy{m.leases}).started(a, now)
	if later != (task.Deadlines{}) {
		m.extend(a.Fence, later)
	}
	m.carryOut(stops, now)
}

func (m *smallMachine) extend(t task.Fence, d task.Deadlines) {
	if p := m.processes[t]; p != nil {
		if p.kill == p.deadlines.Kill { // no stop order has set an earlier kill time
			p.kill = d.Kill
		}
		p.deadlines = d
	}
}

// crash restarts the node. Its requests in flight may still reach the leader. The restarted node takes over the guard's processes.
func (w *smallWorld) crash(m *smallMachine, guardToo bool) {
	for _, r := range m.renewals {
		if r.reply == nil {
			m.strays = append(m.strays, &fsm.Renew{Node: m.id, Incarnation: r.incarnation, Fences: r.fences})
		}
	}
	if m.register != nil && !m.register.handled {
		m.strays = append(m.strays, m.register.command)
	}
	m.poll, m.renewals, m.register = nil, nil, nil
	m.incarnation++
	m.newAgent()
	if guardToo {
		clear(m.processes)
		m.ends = nil
	}
	for _, p := range m.processes {
		d := p.deadlines
		d.Kill = min(d.Kill, p.kill)
		m.leases.reattach(runner.Held{Assignment: p.Assignment, Deadlines: d, Running: true}, w.now(m))
	}
}

// known returns the fences of the machine's attempts and unacknowledged reports.
func (m *smallMachine) known() []task.Fence {
	out := m.leases.fences()
	for _, r := range m.ends {
		out = append(out, r.Fence)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// check verifies the invariants of a world.
func (w *smallWorld) check() {
	for _, m := range w.machines {
		if m.frozen {
			continue // a frozen machine is checked after it resumes
		}
		now := w.now(m)
		for t, p := range m.processes {
			a := m.leases.attempts[t]
			l := w.ledger.Leases.Get(t)
			switch {
			case l == nil:
				w.fault("%s runs %v, whose lease has ended", m.id, t)
			case now >= p.deadlines.End:
				w.fault("%s runs %v after its deadline", m.id, t)
			case a == nil:
				w.fault("%s runs %v and does not know of it", m.id, t)
			}
		}
	}
}
