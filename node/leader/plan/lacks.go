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

// lackReason says how an attempt of a stage has ended for a lack.
type lackReason uint8

const (
	lackUnmet      lackReason = iota // the machine has given it back
	lackFailed                       // it has failed, so better machines get the stage
	lackOverloaded                   // it has failed, so the machine runs fewer at once
	lackPreferred                    // the machine has given it back, because it has other files than the preferred ones
	lackRefusedBy                    // it has no node; its Lack lists the machines that have refused a typed command
)

func needLack(spec *task.StageSpec, what task.Need, node task.NodeID) lackKey {
	return lackKey{node: node, what: what, search: searchOf(spec, what)}
}

func stageLack(j *fsm.Job, stage int, node task.NodeID, reason lackReason) lackKey {
	return lackKey{node: node, stage: stageKey{j.ID, stage}, reason: reason}
}

// Lack records that something is missing on a node.
type Lack struct {
	Until   time.Duration // when this record expires, on the leader's monotonic clock
	What    task.Need
	Message string // the node's error text
	Failed  bool   // an attempt has failed for it; otherwise it was given back

	at        task.Instant  // when the machine gave the shard back
	refusedBy []task.NodeID // lackRefusedBy
	shard     int           // whose attempt has failed
	most      int           // lackOverloaded: how many tasks of the stage the machine may run
	peakMB    int           // lackOverloaded: the largest task that was killed for memory
}

// NoteSleep keeps the records of a machine that may be woken for task.WakeAgain when it goes offline, and ends them when it is back.
// Otherwise the machine would be woken every few minutes, only to refuse the same work again.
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

// Expire deletes the records whose time is over.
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

func (l Lacks) get(key lackKey) *Lack {
	if lack, ok := l[key]; ok {
		return new(lack)
	}
	return nil
}
