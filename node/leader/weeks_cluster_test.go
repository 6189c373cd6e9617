package leader

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"log/slog"
	"slices"
	"strconv"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file drives a real term from one goroutine, so a seed fixes every entry. Like a real worker, each machine always has an open poll
// that offers all its slots. The entry that ends a task can therefore grant the next.

// simTick is the step of virtual time. The cluster clock, which times leases and retries, gains only fsm.MaxElapsed in each.
const simTick = 10 * time.Minute

// Each machine has this size, and offers four fifths of it.
const (
	simCores    = 8
	simMemoryMB = 16 << 10
)

// steppedClock moves only when the test moves it. It has no timers.
type steppedClock struct {
	task.Clock
	now time.Duration
}

func (c *steppedClock) Boot() task.Boot      { return task.Boot(c.now) }
func (c *steppedClock) Awake() time.Duration { return c.now }
func (c *steppedClock) Wall() time.Time      { return time.Unix(1_800_000_000, 0).Add(c.now) }

type machineSize struct{ slots, gpus int }

type simMachine struct {
	info        task.NodeInfo
	incarnation uint64
	away        bool
	poll        *poll
	tasks       []simTask
}

type simTask struct {
	report task.Report
	ends   time.Duration
}

// simCluster is a leader with its ledger and its workers.
type simCluster struct {
	t        testing.TB
	state    *fsm.State
	clock    steppedClock
	term     *term
	terms    uint64
	machines []*simMachine
	jobs     int
	oracle   *oracle
}

func newSimCluster(t testing.TB, sizes []machineSize) *simCluster {
	c := &simCluster{t: t, state: fsm.New()}
	c.oracle = newOracle(c.state)
	c.elect("a")
	for i, size := range sizes {
		name := string(rune('a' + i))
		m := &simMachine{info: task.NodeInfo{ID: task.NodeID(name), Name: name, Slots: size.slots, CPUs: simCores, MemoryMB: simMemoryMB, Level: fsm.Level}}
		for k := range size.gpus {
			m.info.GPUs = append(m.info.GPUs, task.GPU{Index: k, Vendor: task.GPUNvidia, ID: strconv.Itoa(k), MemoryMB: 8 << 10})
		}
		c.machines = append(c.machines, m)
		c.boot(m)
	}
	c.term.enqueue(
		&fsm.SetQueue{Name: queueOfTwo, Max: new(2)},
		&fsm.SetQueue{Name: clusterLock, Max: new(1)},
		&fsm.SetQueue{Name: machineLock, PerMachine: new(1)})
	c.settle()
	return c
}

// Read implements Log.
func (c *simCluster) Read(f func(*fsm.State)) { f(c.state) }

// Commit implements Log, and shows the entry to the oracle.
func (c *simCluster) Commit(_ context.Context, data []byte) ([]fsm.Result, error) {
	entry, err := fsm.DecodeEntry(data)
	if err != nil {
		c.t.Fatal(err)
	}
	before := c.oracle.beforeEntry(entry)
	results, _ := c.state.ApplyEntry(c.state.Index+1, entry)
	c.oracle.turns.noteEnds(before, c.state.Clock)
	for i, command := range entry.Commands {
		if _, isGrant := command.(*fsm.Grant); isGrant {
			c.oracle.noteGrants(before, results[i].Fences)
		} else if results[i].Err != nil {
			c.t.Fatalf("%T: %v", command, results[i].Err)
		}
	}
	return results, nil
}

// elect begins a new term, which knows only the ledger.
func (c *simCluster) elect(id task.NodeID) {
	c.terms++
	c.term = newTerm(Config{Self: id, Log: c, Clock: &c.clock, Slog: slog.New(slog.DiscardHandler),
		Clocks: func() []time.Time { return nil }, Committed: func(time.Duration) {}}, c.terms)
	c.oracle.forgetTurns()
	c.term.memory.Watch = c.oracle.watch
	for _, m := range c.machines {
		m.poll = nil
	}
	c.settle()
}

func (c *simCluster) present() []*simMachine {
	return slices.DeleteFunc(slices.Clone(c.machines), func(m *simMachine) bool { return m.away })
}

// settle lets the leader write entries until it has nothing to do, and then asks the oracle.
func (c *simCluster) settle() {
	const mostEntries = 100
	present := c.present()
	for range mostEntries {
		for _, m := range present {
			c.keepPolling(m)
		}
		if !c.term.step(c.t.Context()) {
			c.oracle.judge(task.Map(present, func(m *simMachine) task.NodeID { return m.info.ID }))
			return
		}
	}
	c.t.Fatal("the leader writes entries without end")
}

// keepPolling starts the tasks that the machine's poll has brought, and opens the next poll.
func (c *simCluster) keepPolling(m *simMachine) {
	c.term.sessions.touch(m.info.ID, task.Load{})
	if m.poll != nil {
		select {
		case reply := <-m.poll.reply:
			m.tasks = append(m.tasks, task.Map(reply.Assignments, c.start)...)
		default:
			return
		}
	}
	m.poll = c.term.sessions.park(m.info.ID, m.info.Slots)
}

// start derives the length and the outcome of a task from its name, so that they do not depend on the order of starts.
func (c *simCluster) start(a task.Assignment) simTask {
	hash := crc32.ChecksumIEEE(fmt.Append(nil, a.Job, a.Stage, a.Shard))
	takes := time.Duration(1+hash%7) * simTick
	outcome := task.Outcome{End: task.EndExited, RunMillis: task.MillisOf(takes)}
	mayFail := a.Shard == 0 && a.Attempt == 1
	if mayFail && hash%19 == 0 {
		outcome.ExitCode = 1
	}
	return simTask{task.Report{Job: a.Job, Stage: a.Stage, Shard: a.Shard, Fence: a.Fence, Outcome: outcome}, c.clock.now + takes}
}

// tick moves the clock, and renews the leases.
func (c *simCluster) tick() {
	c.clock.now += simTick
	for _, m := range c.machines {
		if len(m.tasks) > 0 {
			fences := task.Map(m.tasks, func(t simTask) task.Fence { return t.report.Fence })
			c.term.enqueue(&fsm.Renew{Node: m.info.ID, Incarnation: m.incarnation, Fences: fences})
		}
	}
	c.settle()
}

// reportOne queues the report of a task whose time is over, and reports whether there was one.
func (c *simCluster) reportOne(m *simMachine) bool {
	i := slices.IndexFunc(m.tasks, func(t simTask) bool { return t.ends <= c.clock.now })
	if i < 0 {
		return false
	}
	c.term.sessions.expectPoll(m.info.ID)
	c.term.enqueue(&fsm.Report{Node: m.info.ID, Ended: []task.Report{m.tasks[i].report}})
	m.tasks = slices.Delete(m.tasks, i, i+1)
	return true
}

// submit queues a job. Its id is the person's initial and a number.
func (c *simCluster) submit(person string, spec task.Spec) {
	c.jobs++
	spec.Name = "job"
	spec.Retain = task.Hour
	data, err := json.Marshal(spec)
	if err != nil {
		c.t.Fatal(err)
	}
	id := task.JobID(person[:1] + strconv.Itoa(c.jobs))
	c.term.enqueue(&fsm.SubmitJob{Job: id, Spec: data, Digest: data, By: fmt.Sprintf("%s@desk%d", person, c.jobs%2)})
}

func (c *simCluster) boot(m *simMachine) {
	m.incarnation++
	c.term.enqueue(&fsm.RegisterNode{Info: m.info, Incarnation: m.incarnation})
	c.term.step(c.t.Context()) // a worker polls only after it has registered
	m.away = false
	c.settle()
}

// switchOff takes a machine away without notice, so its leases must expire.
func (c *simCluster) switchOff(m *simMachine) {
	c.term.sessions.dismiss(m.info.ID)
	m.away = true
	m.poll = nil
	m.tasks = nil
}

// suspend takes a machine away after it has given its tasks back.
func (c *simCluster) suspend(m *simMachine) {
	for _, t := range m.tasks {
		t.report.Outcome = task.Outcome{End: task.EndDrained, Message: task.WentToSleep}
		c.term.enqueue(&fsm.Report{Node: m.info.ID, Ended: []task.Report{t.report}})
	}
	c.term.enqueue(&fsm.SetOnline{Node: m.info.ID, Reason: task.ReasonAsleep})
	c.switchOff(m)
	c.settle()
}
