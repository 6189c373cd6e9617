package apitype

import "lanjobs/task"

// CancelShardsBody selects the shards of a job to cancel.
type CancelShardsBody struct {
	Stage  string       `json:"stage,omitempty"` // may be empty if the job has one stage
	Shards []task.Range `json:"shards"`
	// Fence, if set, is that of the attempt which the caller has seen. Nothing is cancelled if the only shard has begun a later one.
	Fence task.Fence `json:"fence,omitempty"`
}

// CancelledShards says what has become of the shards that a cancel has named. A shard is in at most one of the lists.
type CancelledShards struct {
	Job   task.JobID `json:"job"`
	Name  string     `json:"name"`
	Stage string     `json:"stage"`

	Stopping  []task.Range `json:"stopping,omitempty"`  // cancelled, but their tasks have not ended yet
	Cancelled []task.Range `json:"cancelled,omitempty"` // have failed, or were stopped with their job, after a cancel of this kind
	Succeeded []task.Range `json:"succeeded,omitempty"`
	Ended     []task.Range `json:"ended,omitempty"` // had failed, or were cancelled or skipped with their stage

	// Items is how many items or numbers fail with the stopping and cancelled shards. It is more than their number if a batch fails whole.
	Items int64 `json:"items"`
	// Item is the item or the machine of the only such shard, if it has exactly one.
	Item string `json:"item,omitempty"`

	// The stage cannot succeed without a retry if MostSuccesses is less than NeededSuccesses.
	MostSuccesses   int64 `json:"most_successes"`
	NeededSuccesses int64 `json:"needed_successes"`

	ColleaguesJob bool `json:"colleagues_job,omitempty"` // the job is another person's
	KeepsFiles    bool `json:"keeps_files,omitempty"`    // a stopped task may leave files, which the list of results has with failed=1
}

// AfterCancel is what the caller who has cancelled a job may not know.
type AfterCancel struct {
	ColleaguesJob bool `json:"colleagues_job,omitempty"` // the job is another person's
	KeepsFiles    bool `json:"keeps_files,omitempty"`    // as in CancelledShards

	// These fields are about the other jobs of the same name that go on.
	OwnNamesakes   []task.JobID `json:"own_namesakes,omitempty"`   // those of the caller, the newest first
	OtherNamesakes int          `json:"other_namesakes,omitempty"` // how many belong to other persons
	Schedule       string       `json:"schedule,omitempty"`        // the schedule that has started some of them
}

// ComingFiles says that a machine has yet to store the files of a cancelled task.
type ComingFiles struct {
	Stage    string `json:"stage"`
	Shard    int    `json:"shard"`
	NodeName string `json:"node_name"`
	Away     bool   `json:"away,omitempty"` // the machine is offline, so waiting is of no use
}
