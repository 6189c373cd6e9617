package task

// Event is one line of the audit log. It records a change that a committed Raft entry made. Index and N identify and order events, and are
// the same on all members.
//
// It has many fields because all kinds of events share one flat JSON format. Each kind sets only a few.
type Event struct {
	Index   uint64    `json:"index"`
	N       int       `json:"n"`
	Clock   Instant   `json:"clock"`          // cluster clock, in milliseconds
	Wall    int64     `json:"wall,omitempty"` // leader's wall clock, Unix milliseconds; for display
	Kind    EventKind `json:"event"`
	Job     JobID     `json:"job,omitempty"`
	JobName string    `json:"job_name,omitempty"`
	Queue   string    `json:"queue,omitempty"` // set only in events about a job, a stage, or the start or end of a lease
	Stage   string    `json:"stage,omitempty"`
	// Shards lists the shard numbers that the event is about, such as "9" or "0-63".
	Shards      string      `json:"shards,omitempty"`
	Attempt     int         `json:"attempt,omitempty"`
	Execution   ExecutionID `json:"execution,omitempty"`
	Fence       Fence       `json:"token,omitempty"`      // the fence of the first shard; further shards have consecutive fences
	LastFence   Fence       `json:"last_token,omitempty"` // in an event about several shards, the fence of the last one
	Node        NodeID      `json:"node,omitempty"`
	NodeName    string      `json:"node_name,omitempty"`
	TTL         Millis      `json:"ttl_ms,omitempty"`
	Expiry      Instant     `json:"expiry,omitempty"` // lease end on the cluster clock
	LastRenewal Instant     `json:"last_renewal,omitempty"`
	// Waited is how long the event's first shard waited for a machine. Took is how long its lease lasted.
	Waited Millis `json:"waited_ms,omitempty"`
	Took   Millis `json:"took_ms,omitempty"`
	End    End    `json:"end,omitempty"` // how the attempt ended, in events about the end of a lease
	// ExitCode is the task's exit code if End is EndExited. Slept means that the attempt was released because its machine went to sleep.
	ExitCode int    `json:"exit_code,omitempty"`
	Slept    bool   `json:"slept,omitempty"`
	Lacks    Need   `json:"lacks,omitzero"` // as in Outcome
	Load     *Load  `json:"load,omitempty"`
	Seq      uint64 `json:"checkpoint,omitempty"`
	Bytes    int    `json:"bytes,omitempty"`
	From     string `json:"from,omitempty"` // old state
	To       string `json:"to,omitempty"`   // new state
	Reason   string `json:"reason,omitempty"`
	By       string `json:"by,omitempty"` // the user who asked for the change
}

// EventKind names what happened: noun.verb.
type EventKind string

// The values of EventKind.
const (
	EventClusterInit   EventKind = "cluster.init"
	EventLeaderElected EventKind = "leader.elected"
	EventNodeJoin      EventKind = "node.join" // the machine was admitted and got its certificate
	EventNodeRegister  EventKind = "node.register"
	EventNodeOffline   EventKind = "node.offline"
	EventNodeOnline    EventKind = "node.online"
	EventNodeDrain     EventKind = "node.drain"
	EventNodeRules     EventKind = "node.rules" // a user changed when the node yields
	EventNodeYield     EventKind = "node.yield" // the node began to give way to its owner; node.resume follows
	EventNodeResume    EventKind = "node.resume"
	EventNodeLeave     EventKind = "node.leave"
	EventNodeSleep     EventKind = "node.sleep"    // the node announced a sleep
	EventNodeWake      EventKind = "node.wake"     // the leader sent Wake-on-LAN packets; Attempt counts the tries
	EventNodeUnstable  EventKind = "node.unstable" // the node crashed repeatedly and gets no new work
	EventNodeClear     EventKind = "node.clear"    // a user let a node that had crashed repeatedly work again
	EventNodeRole      EventKind = "node.role"     // a user set whether the node is a Raft voter
	EventNodeRemove    EventKind = "node.remove"
	EventTokenCreate   EventKind = "token.create"
	EventTokenUse      EventKind = "token.use"
	EventTokenRemove   EventKind = "token.remove"
	EventClientAdmit   EventKind = "client.admit"
	EventClientRemove  EventKind = "client.remove"
	EventJobSubmit     EventKind = "job.submit"
	EventJobState      EventKind = "job.state"
	EventJobCancel     EventKind = "job.cancel"
	EventJobRetry      EventKind = "job.retry"
	EventJobCollect    EventKind = "job.collect" // the finished job was deleted after its retention time, or to make room
	EventJobRemove     EventKind = "job.remove"  // a person deleted the finished job with its output and files
	EventJobPause      EventKind = "job.pause"
	EventJobResume     EventKind = "job.resume"
	EventJobPriority   EventKind = "job.priority"
	EventJobExpire     EventKind = "job.expire" // the job missed its start_within or deadline limit
	EventStageState    EventKind = "stage.state"
	EventLeaseGrant    EventKind = "lease.grant"
	EventLeaseConfirm  EventKind = "lease.confirm" // the first renewal of a lease, which marks the shard as running
	EventLeaseRenew    EventKind = "lease.renew"
	EventLeaseExpire   EventKind = "lease.expire"
	EventLeaseRelease  EventKind = "lease.release"
	EventLeaseRefuse   EventKind = "lease.refuse" // a request was refused because its lease had ended
	EventStop          EventKind = "attempt.stop" // the machine was told to stop an attempt
	EventFreeze        EventKind = "attempt.freeze"
	EventThaw          EventKind = "attempt.thaw"
	EventCheckpoint    EventKind = "checkpoint.save"
	EventOutput        EventKind = "output.put"
	EventState         EventKind = "state.put"
	EventShardState    EventKind = "shard.state"
	EventShardSkip     EventKind = "shard.skip" // the shard was skipped, because one with the same shard_key has succeeded
	EventShardSplit    EventKind = "shard.split"
	EventShardCancel   EventKind = "shard.cancel" // a person has cancelled these shards, and not their job
	EventShardCursor   EventKind = "shard.cursor" // a task reported how far it is in its range of numbers

	EventScheduleSet    EventKind = "schedule.set" // a schedule was created or changed
	EventScheduleFire   EventKind = "schedule.fire"
	EventScheduleSkip   EventKind = "schedule.skip"  // a scheduled run was skipped
	EventScheduleQueue  EventKind = "schedule.queue" // a scheduled run waits for the previous run to end
	EventSchedulePause  EventKind = "schedule.pause"
	EventScheduleResume EventKind = "schedule.resume"
	EventScheduleRemove EventKind = "schedule.remove"
	EventQueueSet       EventKind = "queue.set" // a queue was created, changed, paused or resumed
	EventQueueRemove    EventKind = "queue.remove"

	EventAlertOpen     EventKind = "alert.open" // an alert opened or its text changed
	EventAlertClose    EventKind = "alert.close"
	EventAlertAck      EventKind = "alert.ack"
	EventChannelSet    EventKind = "channel.set" // a notification channel was created or changed
	EventChannelRemove EventKind = "channel.remove"
	EventSilenceSet    EventKind = "silence.set"
	EventSilenceEnd    EventKind = "silence.end" // a user unmuted silenced alerts early
	EventRuleSet       EventKind = "rule.set"
	EventNotifyStart   EventKind = "notify.start" // a message is about to be sent
	EventNotifyEnd     EventKind = "notify.end"   // the notification service accepted or refused a message

	EventUpgradeStart  EventKind = "upgrade.start" // a person named the version that all machines should run
	EventUpgradeCancel EventKind = "upgrade.cancel"
	EventUpgradeTry    EventKind = "upgrade.try"  // a machine got its turn to restart with the new program
	EventUpgradeKeep   EventKind = "upgrade.keep" // the machine has been healthy with it for long enough
	EventUpgradeFail   EventKind = "upgrade.fail"

	// EventDefaultsChange names one thing that changes for the job, schedule or channel of an earlier release. To says which of those it is.
	EventDefaultsChange EventKind = "defaults.change"
)

var EventKinds = []EventKind{
	EventClusterInit, EventLeaderElected, EventNodeJoin, EventNodeRegister, EventNodeOffline, EventNodeOnline,
	EventNodeDrain, EventNodeRules, EventNodeYield, EventNodeResume, EventNodeLeave, EventNodeSleep, EventNodeWake, EventNodeUnstable, EventNodeClear, EventNodeRole,
	EventNodeRemove, EventTokenCreate, EventTokenUse, EventTokenRemove, EventClientAdmit, EventClientRemove,
	EventJobSubmit, EventJobState, EventJobCancel, EventJobRetry, EventJobCollect, EventJobRemove, EventJobPause, EventJobResume,
	EventJobPriority, EventJobExpire, EventStageState, EventLeaseGrant, EventLeaseConfirm, EventLeaseRenew,
	EventLeaseExpire, EventLeaseRelease, EventLeaseRefuse, EventStop, EventFreeze, EventThaw, EventCheckpoint, EventOutput, EventState,
	EventShardState, EventShardSkip, EventShardSplit, EventShardCancel, EventShardCursor, EventScheduleSet, EventScheduleFire,
	EventScheduleSkip, EventScheduleQueue, EventSchedulePause, EventScheduleResume, EventScheduleRemove, EventQueueSet,
	EventQueueRemove, EventAlertOpen, EventAlertClose, EventAlertAck, EventChannelSet, EventChannelRemove, EventSilenceSet,
	EventSilenceEnd, EventRuleSet, EventNotifyStart, EventNotifyEnd,
	EventUpgradeStart, EventUpgradeCancel, EventUpgradeTry, EventUpgradeKeep, EventUpgradeFail, EventDefaultsChange,
}
