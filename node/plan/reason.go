package plan

import "lanjobs/task"

// Kind is a reason why a shard does not run.
type Kind string

// Reasons why one machine does not take a shard. Those that do not pass with time come first. "" means that there is none: the machine
// takes the shard next.
const (
	KindRequire   Kind = "require"     // it does not meet placement.require
	KindRefuses   Kind = "refuses"     // its owner refuses the queue of the job
	KindTooSmall  Kind = "too_small"   // it has too few resources for the shard, even if nothing else runs on it
	KindUnborn    Kind = "not_started" // it was admitted, but has never registered
	KindSilent    Kind = "silent"
	KindUnstable  Kind = "unstable" // it crashed several times in a row
	KindAsleep    Kind = "asleep"   // it announced its sleep
	KindDisk      Kind = "disk"     // its disk does not work, so it cannot start attempts
	KindDraining  Kind = "draining"
	KindUnheard   Kind = "unheard"   // it has not called this leader yet
	KindLacks     Kind = "lacks"     // it lacked a path or program a moment ago
	KindLeads     Kind = "leads"     // it is the leader's own machine, which is used last and keeps a slot free
	KindPinned    Kind = "pinned"    // the shard of a broadcast belongs to another machine
	KindFailed    Kind = "failed_on" // the shard failed there and waits for another machine
	KindBelongs   Kind = "belongs"   // the strategy of the queue gives the shard to another machine
	KindFull      Kind = "full"
	KindResources Kind = "resources" // too little of a resource is left
	KindAsked     Kind = "not_asked" // it has room, but is not asking for work at this moment
	KindOther     Kind = "other"     // another machine is taken first
)

// Reasons why no machine takes a shard.
const (
	KindDone        Kind = "done"
	KindRuns        Kind = "runs"
	KindCancelling  Kind = "cancelling"
	KindStageDone   Kind = "stage_done"
	KindNeeds       Kind = "needs"   // its stage waits for another one
	KindBackoff     Kind = "backoff" // it waits for the time of its next attempt
	KindJobPaused   Kind = "job_paused"
	KindQueuePaused Kind = "queue_paused"
	KindQueueFull   Kind = "queue_full"
	KindParallelism Kind = "parallelism"
	KindGranting    Kind = "granting" // it is being granted
	KindNoMachine   Kind = "no_machine"
)

// Reason says why a shard does not run. Package why turns it into a sentence.
type Reason struct {
	Node        task.NodeID // the machine that does not take the shard; "" = no machine does
	Kind        Kind
	Held, Slots int         // how many slots of the machine are taken, and how many it has
	Owner       task.NodeID // KindPinned, KindBelongs: the machine that gets the shard
	Missing     string      // KindLacks: what the machine said about the path or program
	KeepsSlot   bool        // KindLeads: the machine keeps its last free slot for leading
	Short       Shortage    // KindTooSmall, KindResources
}

// Shortage describes a lack of a resource on a machine. Processors are in thousandths, memory and disk in MiB.
type Shortage struct {
	Resource string // cpu, memory, disk
	Need     int    // what the shard needs
	Give     int    // what shards can use on the machine
	Whole    int    // what the machine has
	Reserve  int    // percentage that stays free
	Booked   int    // what is reserved for running shards
	Taken    int    // Booked plus what other programs use
}
