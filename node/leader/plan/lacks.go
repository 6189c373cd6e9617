package plan

import (
	"maps"
	"math"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// LackFor is how long the leader avoids a node for shards that need something that was missing there.
const LackFor = 30 * time.Second

// forever is the Lack.Until of a record that lasts until DeleteObsolete deletes it.
const forever = math.MaxInt64

// Lacks records what was recently missing on which nodes. It is not replicated, so a new leader starts with an empty map.
type Lacks map[lackKey]Lack

// lackKey is the key of a Lack. For one of task.StageSpec.MachineNeeds it has what and search, so that stages share the record. For anything
// else it has stage and reason.
type lackKey struct {
	node   task.NodeID
	what   task.Need
	search string // see searchOf
	stage  stageKey
	reason lackReason
	files  filesKey // for lackPreferred
}

// lackReason says why a Lack was recorded for a stage.
type lackReason uint8

const (
	lackUnmet      lackReason = iota // the machine has given a shard back
	lackFailed                       // an attempt has failed, so better machines get the stage
	lackOverloaded                   // an attempt has failed, so the machine runs fewer at once
	lackPreferred                    // the machine has given a shard back, because it has other files than the preferred ones
	lackRefusedBy                    // the key has no node; its Lack lists the machines that have refused an ad hoc command
)

// needLack returns the key of a node's refusal for one missing thing. Stages that search for that thing in the same way share the key.
func needLack(spec *task.StageSpec, what task.Need, node task.NodeID) lackKey {
	return lackKey{node: node, what: what, search: searchOf(spec, what)}
}

// stageLack returns the key of a record that applies to one stage on one node.
func stageLack(j *fsm.Job, stage int, node task.NodeID, reason lackReason) lackKey {
	return lackKey{node: node, stage: stageKey{j.ID, stage}, reason: reason}
}

// Lack records that something is missing on a node.
type Lack struct {
	Until   time.Duration // when this record expires, on the leader's monotonic clock
	What    task.Need
	Message string // the node's error text
	Failed  bool   // an attempt has failed for lack of it; otherwise the shard was given back

	at        task.Instant  // when the machine gave the shard back
	refusedBy []task.NodeID // lackRefusedBy
	shard     int           // the shard whose attempt has failed
	maxTasks  int           // lackOverloaded: how many tasks of the stage the machine may run
	peakMB    int           // lackOverloaded: the largest task that was killed for memory
}

// NoteSleep adjusts the records of a wakeable machine whose online state changes. When the machine goes offline, its records last for
// task.WakeAgain; when it is back, they expire. Otherwise the machine would be woken every few minutes, only to refuse the same work again.
func (l Lacks) NoteSleep(s *fsm.State, c *fsm.SetOnline, awake time.Duration) {
	if n := s.Nodes.Get(c.Node); n == nil || !n.Wake.Allowed || n.Online == c.Online {
		return
	}
	for key, lack := range l {
		if key.node != c.Node {
			continue
		}
		lack.Until = awake + task.WakeAgain.Duration()
		if c.Online {
			lack.Until = awake
		}
		l[key] = lack
	}
}

// Expire deletes the records that have expired at awake, the leader's monotonic time.
func (l Lacks) Expire(awake time.Duration) {
	maps.DeleteFunc(l, func(_ lackKey, lack Lack) bool { return lack.Until <= awake })
}

// DeleteObsolete deletes the records about stages that have ended, and those whose shard has failed wherever it ran. A machine stays limited
// in a stage without any success, or each round of oversized tasks would exhaust it again.
func (l Lacks) DeleteObsolete(s *fsm.State) {
	maps.DeleteFunc(l, func(key lackKey, lack Lack) bool {
		if key.stage == (stageKey{}) {
			return false
		}
		j := s.Jobs.Get(key.stage.job)
		if j == nil || j.Stages[key.stage.stage].State.Done() {
			return true
		}
		if key.reason == lackPreferred {
			return key.files.outdated(j, key.stage.stage)
		}
		staysLimited := key.reason == lackOverloaded && j.Stages[key.stage.stage].Counts[task.ShardSucceeded] == 0
		if key.reason == lackUnmet || key.reason == lackRefusedBy || staysLimited {
			return false
		}
		sh := j.Shard(key.stage.stage, lack.shard)
		return sh == nil || sh.State == task.ShardFailed
	})
}

// inStage returns the record of a node for a stage and a reason, or nil.
func (l Lacks) inStage(j *fsm.Job, stage int, node task.NodeID, reason lackReason) *Lack {
	return l.get(stageLack(j, stage, node, reason))
}

// get returns a copy of a record, or nil.
func (l Lacks) get(key lackKey) *Lack {
	if lack, ok := l[key]; ok {
		return new(lack)
	}
	return nil
}
