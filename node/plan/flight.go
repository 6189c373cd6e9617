package plan

import (
	"lanjobs/fsm"
	"lanjobs/task"
)

// Flight is what a leader remembers between plans: grants that are proposed but not applied yet, so that it grants no shard twice and
// exceeds no limit, and where the last plan stopped.
type Flight struct {
	grants map[*fsm.Grant]*flown
	shards map[task.ShardRef]struct{}
	stages map[stageKey]int
	jobs   map[task.JobID]int
	queues map[string]int
	nodes  map[task.NodeID]claim

	turns   map[string]task.NodeID // by queue: the machine that got its last shard, for round-robin
	scan    scan
	members []member         // memory of the last plan, which the next one reuses
	looked  map[stageKey]int // by stage: where the last plan stopped after maxLooks shards
}

type stageKey struct {
	job   task.JobID
	stage int
}

// flown is the resources that a proposed grant uses.
type flown struct {
	queue string
	claim claim
}

// NewFlight returns the empty Flight of a new term.
func NewFlight() *Flight {
	return &Flight{grants: map[*fsm.Grant]*flown{}, shards: map[task.ShardRef]struct{}{}, stages: map[stageKey]int{}, jobs: map[task.JobID]int{},
		queues: map[string]int{}, nodes: map[task.NodeID]claim{}, turns: map[string]task.NodeID{}, looked: map[stageKey]int{}}
}

// Add records a proposed grant of a job. The pointer identifies the grant.
func (f *Flight) Add(j *fsm.Job, g *fsm.Grant) {
	fl := &flown{}
	if j != nil {
		fl.queue = j.Queue()
		fl.claim = claimOf(&j.Spec.Stages[g.Stage]).times(len(g.Shards))
	}
	f.grants[g] = fl
	for _, s := range g.Shards {
		f.shards[task.ShardRef{Job: g.Job, Stage: g.Stage, Shard: s}] = struct{}{}
	}
	f.change(g, fl, 1)
}

// Remove removes a grant whose batch was applied or has failed.
func (f *Flight) Remove(g *fsm.Grant) {
	fl := f.grants[g]
	if fl == nil {
		return
	}
	delete(f.grants, g)
	for _, s := range g.Shards {
		delete(f.shards, task.ShardRef{Job: g.Job, Stage: g.Stage, Shard: s})
	}
	f.change(g, fl, -1)
}

func (f *Flight) change(g *fsm.Grant, fl *flown, sign int) {
	n := sign * len(g.Shards)
	count(f.stages, stageKey{g.Job, g.Stage}, n)
	count(f.jobs, g.Job, n)
	count(f.queues, fl.queue, n)
	c := f.nodes[g.Node].plus(fl.claim.times(sign))
	if c == (claim{}) {
		delete(f.nodes, g.Node)
	} else {
		f.nodes[g.Node] = c
	}
}

// count adds to a value in a map, and removes the value when it is 0.
func count[K comparable](m map[K]int, k K, by int) {
	if m[k] += by; m[k] == 0 {
		delete(m, k)
	}
}

func (f *Flight) has(ref task.ShardRef) bool {
	if len(f.shards) == 0 {
		return false
	}
	_, ok := f.shards[ref]
	return ok
}

// More reports whether the last plan stopped before it had checked all ready shards, although there was room. Then plan again soon.
func (f *Flight) More() bool { return f.scan.more }
