package leader

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/task"
)

// oracle judges grants by what users see. When the leader has nothing more to write, it asks of each new task: could a task that still
// waits have had this place, and should it? It reads the ledger's jobs and leases, but uses neither package plan nor the list of ready jobs.
type oracle struct {
	state     *fsm.State
	served    map[turnKey]uint64  // the fence with which a machine last served a person
	servedBy  map[turnKey]uint64  // the same, at the latest: see noteGrants
	grants    []*seenGrant        // those that are not judged yet
	heldBack  map[task.JobID]bool // see noteHeldBack
	lastTurns []seenTurn          // the grants that may be the latest of their person and priority, the oldest first
	starts    []string
	broken    map[busyLaw][]string
}

type turnKey struct {
	node     task.NodeID
	person   string
	priority int  // each has its own turns
	forGPU   bool // GPUs have their own turns
}

type stageID struct {
	job   task.JobID
	stage int
}

// seenStage is a stage of a job.
type seenStage struct {
	job   *fsm.Job
	stage int
}

func (s seenStage) id() stageID           { return stageID{s.job.ID, s.stage} }
func (s seenStage) spec() *task.StageSpec { return &s.job.Spec.Stages[s.stage] }
func (s seenStage) milliGPU() int         { return s.spec().Resources.MilliGPU }
func (s seenStage) undoes() bool          { return len(s.spec().Undoes) > 0 }
func (s seenStage) inLock() bool          { return s.job.Queue() == clusterLock || s.job.Queue() == machineLock }
func (s seenStage) person() string        { return strings.Split(s.job.By, "@")[0] }

func (s seenStage) sharesLimit(other seenStage) bool {
	return s.job.Queue() == other.job.Queue() && s.job.Queue() != task.DefaultQueue
}

func (s seenStage) String() string {
	return fmt.Sprintf("%s/%s (priority %d, queue %s)", s.job.ID, s.spec().Name, s.job.Priority, s.job.Queue())
}

// seenTask is an attempt on a machine.
type seenTask struct {
	seenStage
	node  task.NodeID
	fence task.Fence
}

// seenTurn is a task that the leader has chosen.
type seenTurn struct {
	seenTask
	mayFollow task.Fence // it may have been chosen after all tasks up to this fence, or 0: see noteGrants
}

// seenEntry is what the leader knew when it wrote an entry. The entry's grants are counted in, and its reports are not.
type seenEntry struct {
	index     uint64
	ended     []seenTask
	startable map[stageID]int
	running   map[task.JobID]int
	queueRoom map[string]int
	mayRest   map[task.JobID]bool // they have had their person's last turn, so the next job of that person may go first
}

type seenGrant struct {
	seenTask
	entry   *seenEntry
	wasIdle bool               // the job ran nothing
	served  map[turnKey]uint64 // oracle.served before the grant
}

func newOracle(s *fsm.State) *oracle {
	return &oracle{state: s, heldBack: map[task.JobID]bool{}, served: map[turnKey]uint64{}, servedBy: map[turnKey]uint64{},
		broken: map[busyLaw][]string{}}
}

// forgetTurns is called for a new leader, which knows only whose tasks run.
func (o *oracle) forgetTurns() {
	clear(o.served)
	clear(o.servedBy)
	o.lastTurns = nil
	for _, n := range o.state.Nodes.All() {
		for _, l := range o.state.Leases.Of(n.Info.ID) {
			o.noteTurn(seenTurn{seenTask: o.taskOf(l)})
		}
	}
}

func (o *oracle) taskOf(l *fsm.Lease) seenTask {
	return seenTask{seenStage{o.state.Jobs.BySeq(l.Seq), l.Ref.Stage}, l.Node, l.Fence}
}

// waiting returns the stages that have a task which lacks only a place, the oldest job first.
func (o *oracle) waiting() (stages []seenStage) {
	o.state.Jobs.Each(func(j *fsm.Job) bool {
		for i := range j.Stages {
			if j.Grantable(i) > 0 {
				stages = append(stages, seenStage{j, i})
			}
		}
		return true
	})
	return stages
}

func (o *oracle) beforeEntry(entry *fsm.Entry) *seenEntry {
	e := &seenEntry{index: o.state.Index + 1, startable: map[stageID]int{}, running: map[task.JobID]int{}, queueRoom: map[string]int{}}
	e.mayRest = map[task.JobID]bool{}
	o.noteResting(e)
	o.noteHeldBack()
	for _, s := range o.waiting() {
		e.startable[s.id()] = s.job.Grantable(s.stage)
	}
	o.state.Leases.Each(func(l *fsm.Lease) { e.running[l.Ref.Job]++ })
	for _, q := range o.state.Queues {
		e.queueRoom[q.Name] = q.Room()
	}
	for _, command := range entry.Commands {
		if report, ok := command.(*fsm.Report); ok {
			for _, r := range report.Ended {
				e.ended = append(e.ended, o.taskOf(o.state.Leases.Get(r.Fence)))
			}
		}
	}
	return e
}

// noteGrants notes the tasks of one command. The leader collects a stage's shards for a machine in one command, so it may have chosen all but
// the first after any other task of the entry.
func (o *oracle) noteGrants(e *seenEntry, fences []task.Fence) {
	for i, fence := range fences {
		l := o.state.Leases.Get(fence)
		if l == nil {
			continue // the ledger has refused the grant
		}
		t := o.taskOf(l)
		o.grants = append(o.grants, &seenGrant{seenTask: t, entry: e, wasIdle: e.running[t.job.ID] == 0, served: maps.Clone(o.served)})
		o.starts = append(o.starts, fmt.Sprintf("%s/%s/%d@%s", t.job.ID, t.spec().Name, l.Ref.Shard, t.node))
		turn := seenTurn{seenTask: t}
		if i > 0 {
			turn.mayFollow = task.Fence(o.state.Cluster.Fence)
		}
		o.noteTurn(turn)
		o.noteResting(e)
		e.startable[t.id()]--
		e.running[t.job.ID]++
		e.queueRoom[t.job.Queue()]--
	}
}

// noteIn records that the task's machine has served its person at a fence.
func (t seenTask) noteIn(served map[turnKey]uint64, at task.Fence) {
	served[turnKey{t.node, t.person(), t.job.Priority, false}] = uint64(at)
	if t.milliGPU() > 0 {
		served[turnKey{t.node, t.person(), t.job.Priority, true}] = uint64(at)
	}
}

func (o *oracle) noteTurn(t seenTurn) {
	t.noteIn(o.served, t.fence)
	t.noteIn(o.servedBy, max(t.fence, t.mayFollow))
	isOutdated := func(old seenTurn) bool {
		return old.person() == t.person() && old.job.Priority == t.job.Priority && old.mayFollow < t.fence
	}
	o.lastTurns = append(slices.DeleteFunc(o.lastTurns, isOutdated), t)
}

// noteResting adds the jobs after whose turn another person may have had one.
func (o *oracle) noteResting(e *seenEntry) {
	for i, t := range o.lastTurns {
		for k, other := range o.lastTurns {
			isRival := other.person() != t.person() && other.job.Priority == t.job.Priority
			mayBeLater := k > i || other.mayFollow >= t.fence
			if isRival && mayBeLater && !t.inLock() {
				e.mayRest[t.job.ID] = true
			}
		}
	}
}

// judge checks the grants since its last call, and the free slots of the machines that are present.
func (o *oracle) judge(present []task.NodeID) {
	o.noteHeldBack()
	defer clear(o.heldBack)
	waiting := o.waiting()
	for i, g := range o.grants {
		for _, rival := range waiting {
			if rival.job.ID == g.job.ID || !o.mayStart(rival, g.seenTask, waiting) || g.foundQueueKept(rival, o.grants[i+1:]) {
				continue
			}
			if law := o.lawAgainst(g, rival, waiting); law != "" {
				o.broken[law] = append(o.broken[law], fmt.Sprintf("entry %d, which ends %v: %v starts on %s, and %v waits; all new tasks: %v",
					g.entry.index, g.entry.ended, g, g.node, rival, o.describeGrants()))
				break
			}
		}
	}
	o.grants = nil
	for _, node := range present {
		if o.isFull(node) {
			continue
		}
		i := slices.IndexFunc(waiting, func(s seenStage) bool { return o.mayStart(s, seenTask{node: node}, waiting) })
		if i >= 0 {
			o.broken[lawNoIdleSlot] = append(o.broken[lawNoIdleSlot], fmt.Sprintf("entry %d: %s has room for %v", o.state.Index, node, waiting[i]))
		}
	}
}

// foundQueueKept reports whether the last place in a rival's queue was kept for a GPU task, which has started since.
func (g *seenGrant) foundQueueKept(rival seenStage, later []*seenGrant) bool {
	wasLastPlace := g.entry.queueRoom[rival.job.Queue()] == 1
	return wasLastPlace && slices.ContainsFunc(later, func(large *seenGrant) bool {
		wasWaiting := g.entry.startable[large.id()] > 0
		return wasWaiting && large.milliGPU() > 0 && large.sharesLimit(rival) && large.job.Priority >= rival.job.Priority && large.id() != rival.id()
	})
}

func (o *oracle) describeGrants() []string {
	return task.Map(o.grants, func(g *seenGrant) string { return fmt.Sprintf("%v on %s in entry %d", g, g.node, g.entry.index) })
}

func (o *oracle) isFull(node task.NodeID) bool {
	return len(o.state.Leases.Of(node)) == o.state.Nodes.Get(node).Info.Slots
}

// mayStart reports whether a stage could start in the place of a task. A place without a fence is the free room of its machine.
func (o *oracle) mayStart(s seenStage, place seenTask, waiting []seenStage) bool {
	hasFailedHere := s.job.Stages[s.stage].FailuresOn(place.node).OfTask > 0
	mayWaitForOtherMachine := hasFailedHere && len(o.state.Nodes.All()) > 1
	if mayWaitForOtherMachine || !o.fits(s, place) {
		return false
	}
	// A task that waits for a GPU keeps the free part of it, and a place in its queue. That is no excuse if the new task has taken them.
	isTaken := place.fence != 0
	return !slices.ContainsFunc(waiting, func(large seenStage) bool {
		if large.milliGPU() == 0 || large.job.Priority < o.rank(s) || large.id() == s.id() {
			return false
		}
		keepsGPU := s.milliGPU() > 0 && !(isTaken && place.milliGPU() >= s.milliGPU())
		keepsQueue := s.sharesLimit(large) && !(isTaken && place.sharesLimit(s))
		lacksGPU := large.milliGPU() > s.milliGPU() && !o.fits(large, place)
		ranksHigher := large.job.Priority > o.rank(s)
		return keepsGPU && (lacksGPU || ranksHigher) || keepsQueue
	})
}

// fits reports whether a stage would have a slot, a GPU and room in its queue without the task in a place, and without its own tasks in own.
func (o *oracle) fits(s seenStage, place seenTask, own ...seenTask) bool {
	info := &o.state.Nodes.Get(place.node).Info
	q := o.state.Queues.Get(s.job.Queue())
	freeSlots := info.Slots
	inQueue := q.Active - len(own)
	inQueueHere := 0
	booked := make([]int, len(info.GPUs))
	for _, l := range o.state.Leases.Of(place.node) {
		t := o.taskOf(l)
		if t.fence == place.fence {
			if t.sharesLimit(s) {
				inQueue--
			}
			continue
		}
		if slices.Contains(own, t) {
			continue
		}
		freeSlots--
		if t.sharesLimit(s) {
			inQueueHere++
		}
		for _, gpu := range t.job.Shard(t.stage, l.Ref.Shard).GPUs() {
			booked[gpu.Index] += t.milliGPU()
		}
	}
	hasGPU := s.milliGPU() == 0 || len(booked) > 0 && slices.Min(booked)+s.milliGPU() <= task.WholeGPU
	queueIsFull := q.Max > 0 && inQueue >= q.Max
	queueIsFullHere := q.PerMachine > 0 && inQueueHere >= q.PerMachine
	return freeSlots > 0 && hasGPU && !queueIsFull && !queueIsFullHere
}
