package plan

import (
	"sync"

	"lanjobs/fsm"
	"lanjobs/task"
)

// Turns remembers in which order each machine has last served each person. A new leader begins with the tasks that run. Other goroutines may
// read it while the leader's writer changes it.
//
// Counting each person's tasks instead would starve somebody who is busy on another machine.
type Turns struct {
	mu         sync.Mutex
	served     map[turnKey]turn // nil until it has read the ledger
	last       turn
	lastJob    map[turnKey]task.JobID            // by person and priority: the job of their latest turn
	lastPerson [task.MaxPriority + 1]task.Person // by priority: who has had the latest turn
}

// turn orders the grants. 0 is older than all.
type turn uint64

type turnKey struct {
	machine  task.NodeID
	person   task.Person
	priority int // urgent work costs a person no turn at other priorities
	kind     roomKind
}

// roomKind is the scarcest thing that a task needs. Each has its own turns, or somebody's small tasks would cost them every turn at the GPU.
// A task also uses the kinds before its own.
type roomKind uint8

const (
	aSlot roomKind = iota
	moreThanASlot
	aGPU
)

func roomKindOf(spec *task.StageSpec) roomKind {
	switch {
	case spec.Resources.Cards() > 0:
		return aGPU
	case asksForRoom(spec):
		return moreThanASlot
	}
	return aSlot
}

// maxTurns bounds Turns. When it is full, it begins again like that of a new leader.
const maxTurns = 1 << 16

// begin reads the ledger before the first task of a new leader ends.
func (t *Turns) begin(s *fsm.State) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.load(s)
}

// lastServed returns when a machine has last given a person a kind of room.
func (t *Turns) lastServed(s *fsm.State, key turnKey) turn {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.load(s)
	return t.served[key]
}

// wouldRepeat reports whether a job has had its person's latest turn, and another person has had one since.
func (t *Turns) wouldRepeat(j *fsm.Job) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lastJob[turnKey{person: j.Person(), priority: j.Priority}] == j.ID && t.lastPerson[j.Priority] != j.Person()
}

// serve notes that a machine starts a task of a stage.
func (t *Turns) serve(s *fsm.State, machine task.NodeID, j *fsm.Job, stage int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.load(s)
	t.note(machine, j, stage)
}

func (t *Turns) load(s *fsm.State) {
	if t.served != nil && len(t.served) < maxTurns {
		return
	}
	t.served = map[turnKey]turn{}
	t.lastJob = map[turnKey]task.JobID{}
	for _, n := range s.Nodes.All() {
		for _, l := range s.Leases.Of(n.Info.ID) {
			t.note(l.Node, s.Jobs.BySeq(l.Seq), l.Ref.Stage)
		}
	}
}

func (t *Turns) note(machine task.NodeID, j *fsm.Job, stage int) {
	spec := &j.Spec.Stages[stage]
	if spec.Resources.NoSlot {
		return
	}
	t.last++
	t.lastJob[turnKey{person: j.Person(), priority: j.Priority}] = j.ID
	t.lastPerson[j.Priority] = j.Person()
	for kind := range roomKindOf(spec) + 1 {
		t.served[turnKey{machine, j.Person(), j.Priority, kind}] = t.last
	}
}

// lastServed returns when a machine has last given a person the kind of room that a stage needs, at a priority.
func (p *placer) lastServed(m *member, person task.Person, priority int, spec *task.StageSpec) turn {
	return p.Memory.people.lastServed(p.State, turnKey{m.id, person, priority, roomKindOf(spec)})
}
