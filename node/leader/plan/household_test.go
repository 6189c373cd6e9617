package plan_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/node/leader/timeouts"
	"lanjobs/task"
)

// household runs the real ledger and the real planner on simulated machines of different speed, in virtual time. Tasks share the cores
// of their machine, and downloads its link. The first machine leads, and has the files.
type household struct {
	*board
	computers []*computer
	leader    task.NodeID
	memory    *plan.Memory
	chores    map[task.JobID]*chore
	now       task.Millis
	written   task.Millis // the time of the last entry
	entries   int
	starts    []start
	downloads map[task.Fence]task.Download
}

type computer struct {
	name     task.NodeID
	slots    int
	slowness float64     // of one core
	cores    float64     // 0 means one for each slot
	threads  float64     // how many the system shows, if some share a core or are slower; 0 means cores
	probed   float64     // the slowness that its probe shows; 0 means the true one
	link     float64     // bytes a second; 0 means that files take no time
	unheard  task.Millis // until when it has not found the leader
	tasks    []*process
}

// chore is a job with one stage.
type chore struct {
	seconds     []float64 // that each shard takes on one core with the slowness 1
	bytes       []int64   // of each shard's file; may be nil
	waits       bool      // the tasks use no CPU, and take equally long everywhere
	threads     float64   // 0 means 1
	checkpoints bool      // the tasks save their progress all the time
	command     string
	change      func(*task.Spec)

	id           task.JobID
	began, ended task.Millis
	saved        map[int]float64
}

type process struct {
	lease                 fsm.Lease
	chore                 *chore
	work, bytes           float64 // what is left
	run, cpu, concurrency float64 // seconds so far; concurrency is weighted with the number of tasks
	fetch                 task.Transfer
	queued                bool // it was prefetched, and waits for its turn to download or to run
}

type start struct {
	task.ShardRef
	on task.NodeID
	at task.Millis
}

func newHousehold(t *testing.T, computers ...computer) *household {
	h := &household{board: newBoard(t), leader: computers[0].name, memory: plan.NewMemory(), chores: map[task.JobID]*chore{},
		downloads: map[task.Fence]task.Download{}}
	for _, c := range computers {
		c.cores, c.probed = cmp.Or(c.cores, float64(c.slots)), cmp.Or(c.probed, c.slowness)
		c.threads = cmp.Or(c.threads, c.cores)
		h.computers = append(h.computers, &c)
		info := task.NodeInfo{ID: c.name, Name: string(c.name), Slots: c.slots, CPUs: c.slots, Level: fsm.Level}
		h.apply(&fsm.RegisterNode{Info: info, Incarnation: 1})
	}
	h.lead()
	return h
}

func equalShards(n int, seconds float64) chore {
	return chore{seconds: slices.Repeat([]float64{seconds}, n)}
}

// filesOf returns a job whose files are in proportion to its work.
func filesOf(seconds ...float64) chore {
	return chore{seconds: seconds, bytes: task.Map(seconds, func(s float64) int64 { return int64(s * 1e6) })}
}

func (c chore) with(change func(*task.Spec)) chore {
	c.change = change
	return c
}

func moving(s *task.Spec) { s.Stages[0].OnSlow = task.OnSlowMove }

// begin submits a job.
func (h *household) begin(c chore) *chore {
	c.id, c.began, c.saved = task.JobID(fmt.Sprint("j", len(h.chores))), h.now, map[int]float64{}
	h.chores[c.id] = &c
	st := plantest.Stage("s", len(c.seconds), task.MaxTTL)
	st.Run, st.Command = "", []string{cmp.Or(c.command, "work")}
	for k, size := range c.bytes {
		st.Items, st.ItemFiles = append(st.Items, fmt.Sprintf("%06d", k)), append(st.ItemFiles, task.File{Name: fmt.Sprintf("%06d", k), Size: size})
	}
	spec := task.Spec{Name: string(c.id), Queue: task.DefaultQueue, Priority: 50, Retain: task.Day, Stages: []task.StageSpec{st},
		Home: task.Home{Node: h.computers[0].name, Offer: "files"}}
	if c.change != nil {
		c.change(&spec)
	}
	data, _ := json.Marshal(spec)
	h.commit(&fsm.SubmitJob{RequestID: task.RequestID(c.id), Job: c.id, Spec: data, Digest: []byte(c.id)})
	return &c
}

// run submits a job, and returns the seconds until it has succeeded.
func (h *household) run(c chore) float64 { return h.await(h.begin(c)) }

func (h *household) await(c *chore) float64 {
	h.t.Helper()
	for wait := h.lead(); c.ended == 0; wait = h.lead() {
		if h.advance(wait); h.now-c.began > task.Day {
			h.t.Fatalf("job %s does not end", c.id)
		}
	}
	return (c.ended - c.began).Seconds()
}

func (h *household) pass(d task.Millis) {
	for end := h.now + d; h.now < end; {
		h.advance(min(h.lead(), end-h.now))
	}
}

// elect starts a new leader from a snapshot of the ledger.
func (h *household) elect(leader task.NodeID) {
	var snapshot bytes.Buffer
	err := h.s.Snapshot().Write(&snapshot)
	if err == nil {
		h.s, err = fsm.Read(&snapshot)
	}
	if err != nil {
		h.t.Fatal(err)
	}
	h.leader, h.memory = leader, plan.NewMemory()
	clear(h.downloads)
}

func (h *household) view() *plan.View {
	v := &plan.View{State: h.s, Now: h.s.Clock.Add(min(h.now-h.written, fsm.MaxElapsed)), Uptime: h.now, Self: h.leader, Memory: h.memory,
		Nodes: map[task.NodeID]plan.Presence{}, Downloads: h.downloads}
	for _, c := range h.computers {
		if c.unheard > h.now {
			continue
		}
		load := task.Load{Probe: c.probe()}
		for _, p := range c.tasks {
			load.CPU += c.busyThreads(p)
		}
		v.Nodes[c.name] = plan.Presence{Want: c.slots, Heard: true, Load: load}
	}
	return v
}

// lead writes entries as a leader does, until nothing is left to write. It returns when the leader would look again.
func (h *household) lead() (wait task.Millis) {
	const keepAlive = 5 * task.Second
	for {
		v := h.view()
		for _, c := range h.computers {
			if reports := h.reportsOf(c); len(reports) > 0 {
				presence := v.Nodes[c.name]
				presence.Ending = len(reports)
				v.Nodes[c.name], v.Before = presence, append(v.Before, &fsm.Report{Node: c.name, Ended: reports})
			}
		}
		v.Before = append(v.Before, plan.Learn(v)...)
		decided, watch := plan.Place(v), false
		if len(decided) == 0 {
			decided, watch = plan.Move(v)
		}
		switch commands := append(v.Before, decided...); {
		case len(commands) > 0, h.s.Leases.Len() > 0 && h.now-h.written >= keepAlive:
			h.commit(commands...)
		case watch || h.memory.LeavesSlotFree():
			return task.MillisOf(plan.ReviewEvery)
		default:
			return keepAlive
		}
	}
}

func (h *household) commit(commands ...fsm.Command) {
	elapsed := min(h.now-h.written, fsm.MaxElapsed)
	h.entries++
	results, _ := h.s.ApplyEntry(h.s.Index+1, &fsm.Entry{Elapsed: elapsed, Idle: h.now - h.written - elapsed, Leader: h.leader, Commands: commands})
	h.written = h.now
	for i, r := range results {
		if r.Err != nil || slices.Contains(r.Fences, 0) {
			h.t.Fatalf("the ledger refuses %+v: %v", commands[i], r.Err)
		}
		for _, fence := range r.Fences {
			h.launch(*h.s.Leases.Get(fence))
		}
	}
	for id, c := range h.chores {
		if c.ended == 0 && h.s.Jobs.Get(id).State == task.JobSucceeded {
			c.ended = h.now
		}
	}
}

func (h *household) computer(name task.NodeID) *computer {
	return h.computers[slices.IndexFunc(h.computers, func(c *computer) bool { return c.name == name })]
}

func (h *household) launch(l fsm.Lease) {
	c, job := h.computer(l.Node), h.chores[l.Ref.Job]
	p := &process{lease: l, chore: job, work: job.seconds[l.Ref.Shard] - job.saved[l.Ref.Shard]}
	if c.link > 0 && job.bytes != nil {
		p.bytes = float64(job.bytes[l.Ref.Shard])
	}
	c.tasks, h.starts = append(c.tasks, p), append(h.starts, start{l.Ref, l.Node, h.now})
}

// reportsOf ends the tasks of a machine that are done or must move.
func (h *household) reportsOf(c *computer) (reports []task.Report) {
	c.tasks = slices.DeleteFunc(c.tasks, func(p *process) bool {
		ref, end := p.lease.Ref, task.EndExited
		reason, _, stopped := timeouts.StopOrder(h.s, h.s.Clock, &p.lease)
		switch {
		case p.work <= 0:
		case stopped:
			end = reason.End()
		case p.bytes > 0 && h.s.Jobs.Get(ref.Job).Shard(ref.Stage, ref.Shard).Move().Asked == p.lease.Fence:
			end = task.EndMoved
		default:
			return false
		}
		usage := task.Usage{Fetch: p.fetch}
		if p.run > 0 {
			usage.Run, usage.CPU, usage.Concurrency = task.Millis(p.run*1000), task.Millis(p.cpu*1000)+1, int(100*p.concurrency/p.run)
		}
		reports = append(reports, task.Report{Job: ref.Job, Stage: ref.Stage, Shard: ref.Shard, Fence: p.lease.Fence, Usage: usage,
			Outcome: task.Outcome{End: end, RunMillis: usage.Run}})
		return true
	})
	return reports
}

func (p *process) threads() float64 {
	if p.bytes > 0 || p.chore.waits || p.queued {
		return 0
	}
	return max(p.chore.threads, 1)
}

// probe returns what the machine reports. The test of 0.6.0 sees no difference between cores.
func (c *computer) probe() task.Probe {
	score := 6000 / c.probed
	return task.Probe{Core: 1000, MilliCPU: int(c.threads * 1000), Score: int(score), TotalScore: int(score * c.cores)}
}

func (c *computer) coresFor(p *process) float64 { return c.shareOf(p, c.cores) }

// busyThreads returns the CPU time that the system counts for a task in a second.
func (c *computer) busyThreads(p *process) float64 { return c.shareOf(p, c.threads) }

func (c *computer) shareOf(p *process, cores float64) float64 {
	all := cores
	if p.threads() > 0 {
		all = 0
		for _, other := range c.tasks {
			all += other.threads()
		}
	}
	return p.threads() * min(cores/all, 1)
}

func (c *computer) fetching() (n float64) {
	for _, p := range c.tasks {
		if p.bytes > 0 && !p.queued {
			n++
		}
	}
	return n
}

// rateOf returns the bytes or the work that a task does in a second.
func (c *computer) rateOf(p *process) float64 {
	switch {
	case p.bytes > 0:
		return c.link / c.fetching()
	case p.chore.waits:
		return 1
	}
	return c.coresFor(p) / c.slowness
}

// takeTurns returns the tasks that download or run. Each slot allows one of either.
func (c *computer) takeTurns() (active []*process) {
	byPhase := map[bool]int{}
	for _, p := range c.tasks {
		byPhase[p.bytes > 0]++
		p.queued = byPhase[p.bytes > 0] > c.slots && !p.lease.NoSlot
		if !p.queued {
			active = append(active, p)
		}
	}
	return active
}

// advance lets time pass until a task or a download ends, but no longer than step.
func (h *household) advance(step task.Millis) {
	for _, c := range h.computers {
		for _, p := range c.takeTurns() {
			step = min(step, task.Millis(math.Ceil(1000*cmp.Or(p.bytes, p.work)/c.rateOf(p))))
			if p.bytes > 0 {
				step = min(step, task.Second/2)
			}
		}
	}
	h.now += step
	for _, c := range h.computers {
		active := c.takeTurns()
		rates, cores, concurrency := task.Map(active, c.rateOf), task.Map(active, c.busyThreads), float64(len(active))-c.fetching()
		for i, p := range active {
			done := rates[i] * step.Seconds()
			if p.bytes > 0 {
				p.bytes = max(p.bytes-done, 0)
				p.fetch = task.Transfer{Bytes: p.fetch.Bytes + int64(done), Took: p.fetch.Took + step, Rate: int64(c.link)}
				h.downloads[p.lease.Fence] = task.Download{Done: p.fetch, Left: int64(math.Ceil(p.bytes))}
				continue
			}
			p.work -= done
			p.run += step.Seconds()
			p.cpu += cores[i] * step.Seconds()
			p.concurrency += concurrency * step.Seconds()
			if ref := p.lease.Ref; p.chore.checkpoints {
				p.chore.saved[ref.Shard] += done
				h.commit(&fsm.Checkpoint{Ref: ref, Fence: p.lease.Fence, Seq: h.s.Index})
			}
		}
	}
}

// startsOf returns the attempts of a job in the order of their starts.
func (h *household) startsOf(c *chore) []start {
	return slices.DeleteFunc(slices.Clone(h.starts), func(s start) bool { return s.Job != c.id })
}

// ranOn returns how many attempts of a job have started on a machine.
func (h *household) ranOn(c *chore, name task.NodeID) int {
	return len(slices.DeleteFunc(h.startsOf(c), func(s start) bool { return s.on != name }))
}

// listSchedule returns when some machines end shards that each go where they end first.
func listSchedule(computers []*computer, seconds []float64) (end float64) {
	type lane struct{ free, slowness float64 }
	var lanes []*lane
	for _, c := range computers {
		for range c.slots {
			lanes = append(lanes, &lane{slowness: c.slowness})
		}
	}
	for _, s := range seconds {
		best := slices.MinFunc(lanes, func(a, b *lane) int { return cmp.Compare(a.free+s*a.slowness, b.free+s*b.slowness) })
		best.free += s * best.slowness
		end = max(end, best.free)
	}
	return end
}

// goodPlan returns the time of a plan that knows all run times, and places the longest shard first.
func (h *household) goodPlan(c chore) float64 {
	return listSchedule(h.computers, slices.SortedFunc(slices.Values(c.seconds), func(a, b float64) int { return cmp.Compare(b, a) }))
}

// bestAlone returns the time of the best machine alone, with the shards in their order.
func (h *household) bestAlone(c chore) float64 {
	return slices.Min(task.Map(h.computers, func(m *computer) float64 { return listSchedule([]*computer{m}, c.seconds) }))
}
