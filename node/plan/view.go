package plan

import (
	"lanjobs/fsm"
	"lanjobs/task"
	"time"
)

// View is what a leader knows when it makes a plan.
type View struct {
	State  *fsm.State
	Now    task.Instant // the cluster clock that the next batch will have
	Led    task.Millis  // the time with a leader that it will have, for start_within and deadline
	Self   task.NodeID  // the leader's own node
	Nodes  map[task.NodeID]Presence
	Flight *Flight
	// Coming are the jobs that the entry being built will store, in its order (fsm.State.Preview).
	Coming []*fsm.Job
	// Lacks says what nodes lacked recently; nil = unknown.
	Lacks *Lacks
	// Stranger means that this member does not lead and has no sessions. Then every node that is online in the ledger counts as asking for
	// as much as it can hold. This is only for explanations; a leader never places shards this way.
	Stranger bool
}

// Presence is what the leader knows about a node from its session.
type Presence struct {
	Want   int  // number of shards that it asks for in its waiting request
	Ending int  // number of its leases that reports in the batch being built will end
	Silent bool // no message for RegistrationTTL; a new leader waits that long first
	Quiet  bool // it has not asked for work for QuietAfter
	Heard  bool // it has sent a message to this leader
	Load   task.Load
}

// QuietAfter is how long the leader's machine leaves a shard to a machine that has room but does not ask for work. A healthy machine asks
// again at once; one that was switched off would keep the leader's machine idle until it counts as silent.
const QuietAfter = 5 * time.Second

// RegistrationTTL is how long a node may be silent before the ledger records it as offline.
const RegistrationTTL = task.Minute
