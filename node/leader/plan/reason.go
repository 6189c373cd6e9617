package plan

import "lanjobs/task"

// Kind is a reason why a shard does not run.
type Kind string

// Reasons why a particular machine does not take a shard, with the permanent ones first. An empty Kind means that it takes the shard.
const (
	KindRequire       Kind = "require"     // the machine does not meet placement.require
	KindRefuses       Kind = "refuses"     // the machine is configured to refuse the job's queue
	KindNoGPU         Kind = "no_gpu"      // the machine has too few GPUs that are large enough
	KindTooSmall      Kind = "too_small"   // the machine has too few resources for the shard even when it is idle
	KindUnborn        Kind = "not_started" // the machine has joined the cluster, but has never started
	KindSilent        Kind = "silent"
	KindUnstable      Kind = "unstable" // the machine has crashed several times in a row
	KindAsleep        Kind = "asleep"   // the machine has announced that it is going to sleep
	KindDisk          Kind = "disk"     // the machine's disk is not working
	KindDraining      Kind = "draining"
	KindYields        Kind = "yields"    // the machine gives way to its owner
	KindUnheard       Kind = "unheard"   // the machine has not contacted the current leader yet
	KindLacks         Kind = "lacks"     // something that the stage needs was recently missing on the machine
	KindSetup         Kind = "setup"     // the stage's setup script has failed on the machine
	KindOnlyFailed    Kind = "suspect"   // the machine has only failed in the stage
	KindFailureStreak Kind = "streak"    // the machine has succeeded in the stage, and then failed several shards in a row
	KindFrozen        Kind = "frozen"    // the machine is stopped again and again, and another can run the stage
	KindLeads         Kind = "leads"     // the machine is the leader, which gets work last
	KindBattery       Kind = "battery"   // the machine runs on battery, and one on mains has capacity
	KindSlower        Kind = "slower"    // a busy machine would finish the shard sooner
	KindPinned        Kind = "pinned"    // the stage has one shard per machine, and this shard is for another machine
	KindFailed        Kind = "failed_on" // the shard has failed on this machine and waits for another one
	KindBelongs       Kind = "belongs"   // the strategy of the queue gives the shard to another machine
	KindFull          Kind = "full"
	KindResources     Kind = "resources"   // the machine has too little free CPU, memory or disk space
	KindGPUBusy       Kind = "gpu_busy"    // the machine's GPUs have too little room left
	KindGPUKept       Kind = "gpu_kept"    // the machine's GPUs are reserved for a job that goes first
	KindKept          Kind = "kept"        // other capacity on the machine, or the last vacancy of the queue, is reserved for a job that goes first
	KindPerMachine    Kind = "per_machine" // the machine runs as many shards of the queue as one machine may
	KindStageLimit    Kind = "stage_limit" // the same for the stage's per_machine
	KindShare         Kind = "share"       // the job's schedule holds its whole share of the machine
	KindProbation     Kind = "on_trial"    // the machine keeps failing in the stage, and already runs one more shard
	KindOverloaded    Kind = "crowded"     // the machine has run out of something when it ran more shards of the stage
	KindMemory        Kind = "memory"      // the memory that the stage's tasks have used does not fit beside the running tasks
	KindAsked         Kind = "not_asked"   // the machine has capacity, but is not asking for work at the moment
	KindOther         Kind = "other"       // another machine gets work first
)

// Reasons why no machine takes a shard.
const (
	KindDone        Kind = "done"
	KindRuns        Kind = "runs"
	KindCancelling  Kind = "cancelling"
	KindStageDone   Kind = "stage_done"
	KindNeeds       Kind = "needs"   // the shard's stage waits for another stage to finish
	KindBackoff     Kind = "backoff" // the shard waits for its retry delay to pass
	KindJobPaused   Kind = "job_paused"
	KindTurn        Kind = "turn" // the job is a retry that waits for another run of its schedule
	KindQueuePaused Kind = "queue_paused"
	KindQueueFull   Kind = "queue_full"
	KindParallelism Kind = "parallelism"
	KindNoMachine   Kind = "no_machine"
)

// canWorkSoon reports whether nothing keeps a machine from a stage, except that it may not have found the new leader yet.
func (k Kind) canWorkSoon() bool { return k == "" || k == KindUnheard }

// Reason says why a shard does not run. Package why turns it into a sentence.
type Reason struct {
	Node        task.NodeID // the machine that the reason applies to, or "" if it applies to all
	Kind        Kind
	Held, Slots int         // how many slots of the machine are taken, and how many it has
	Owner       task.NodeID // the machine that the shard is reserved for, if any
	Restriction             // from the machine's trackRecord in the stage
	NeedMB      int         // KindMemory: what a task of the stage uses
	Shell       string      // KindLacks: the shell for which the script was written, if the machine lacks it
	KeptFor     task.JobID  // KindGPUKept and KindKept: the job that goes first
	Keeps       bool        // the machine has a reservation for this shard; on the others, smaller tasks may overtake it
	Share       Share       // KindShare: that of the job's schedule; KindFull: the largest
	Slower      Slower      // KindSlower: the estimates
	Short       Shortage    // the resource that the machine has too little of, if any
}

// Slower says why a shard leaves the slot of a machine free. Its times are in seconds.
type Slower struct {
	Timed      bool        // false if no attempt of the work was measured yet; then only the ratios of the times have a meaning
	Needs      float64     // how long the machine would need
	Transfer   float64     // how much of that is for files
	Faster     task.NodeID // the machine that the shard waits for
	FreeIn     float64     // when that machine has room
	NeedsThere float64     // how long it then needs
}

// Shortage describes a lack of a resource on a machine. CPUs are in thousandths, memory and disk in MiB.
type Shortage struct {
	Resource string // the name of the resource: cpu, memory or disk
	Need     int    // the amount that the shard needs
	Give     int    // the amount that the machine makes available to shards
	Whole    int    // the machine's total amount
	Reserve  int    // the percentage of the machine that shards may not use
	Booked   int    // the amount booked by running shards
	Taken    int    // the amount booked by running shards or used by other programs
}
