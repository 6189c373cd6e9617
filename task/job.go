package task

import (
	"slices"
)

// Spec is a job file after it was read and checked, with all defaults filled in. The cluster stores its canonical JSON once for each
// distinct spec. Fields are only added.
type Spec struct {
	Name           string      `json:"name"`
	Description    string      `json:"description,omitempty"`
	Labels         []KV        `json:"labels,omitempty"` // sorted by name
	Queue          string      `json:"queue"`
	Priority       int         `json:"priority"`
	IdempotencyKey string      `json:"idempotency_key,omitempty"`
	KeyWindow      Millis      `json:"key_window,omitempty"`
	Schedule       *Schedule   `json:"schedule,omitempty"`     // nil: the job runs once, now
	Deadline       Millis      `json:"deadline,omitempty"`     // of the whole job, from its first start; 0 = none
	StartWithin    Millis      `json:"start_within,omitempty"` // the job expires if it has not started this long after its submit; 0 = never
	Notify         string      `json:"notify,omitempty"`       // the channel that gets a message when the job ends
	Retain         Millis      `json:"retain"`
	Files          []File      `json:"files,omitempty"` // for all stages
	Home           Home        `json:"home,omitzero"`
	Dir            string      `json:"-"`                // the folder of these files, known only to the command that submits the job
	Stages         []StageSpec `json:"stages"`           // in dependency order
	Source         string      `json:"source,omitempty"` // the job file as submitted
}

// DefaultStage is the name of the only stage of a job file with run or command at top level.
const DefaultStage = "main"

// StageSpec describes one stage of a job. It has many fields because it mirrors the keys of a job file.
type StageSpec struct {
	Name     string   `json:"name"`
	Needs    []string `json:"needs,omitempty"` // names of stages that must be done; a list of stages needs the one before
	When     When     `json:"when"`
	Run      string   `json:"run,omitempty"`     // script text, exclusive with Command
	Command  []string `json:"command,omitempty"` // no shell
	Shell    string   `json:"shell,omitempty"`   // auto, sh, bash, zsh, pwsh, cmd, python3
	Env      []KV     `json:"env,omitempty"`
	EnvFiles []string `json:"env_files,omitempty"` // on the machine that runs it; never stored in the cluster
	Workdir  string   `json:"workdir,omitempty"`   // "" = a fresh private directory

	Files     []File   `json:"files,omitempty"`      // besides those of the job
	FilesFrom string   `json:"files_from,omitempty"` // an earlier stage, of which each attempt gets all results
	ItemFiles []File   `json:"item_files,omitempty"` // one for each item; without a sum it is read at the home of the job
	Results   []string `json:"results,omitempty"`    // patterns of files that are kept after a success

	// Shards is the number of shards, 1 … MaxShards; 0 only with ShardsFrom and Broadcast, whose number is fixed when the stage opens.
	Shards      int           `json:"shards"`
	Items       []string      `json:"items,omitempty"`       // one per shard, or empty
	ShardsFrom  string        `json:"shards_from,omitempty"` // "stage.output": a shard for each line of that output; "stage": for each result
	Range       *RangeSpec    `json:"range,omitempty"`       // Shards = Range.Shards()
	Weights     []int         `json:"weights,omitempty"`     // one per shard, or empty; the bigger ones are granted first
	Broadcast   bool          `json:"broadcast,omitempty"`   // one shard per member that fits
	ShardKey    string        `json:"shard_key,omitempty"`   // business key of each shard, a template; see ExpandShardKey
	Parallelism int           `json:"parallelism,omitempty"` // 0 = as many as fit
	Require     []Requirement `json:"require,omitempty"`
	Prefer      []Requirement `json:"prefer,omitempty"`   // machines that match more of these are preferred
	Paths       []string      `json:"paths,omitempty"`    // directories that must be there; what is not mounted is waited for
	Programs    []string      `json:"programs,omitempty"` // names that must be found on PATH, or absolute paths
	Resources   Resources     `json:"resources,omitzero"` // booked for each attempt; see Booked
	Timeout     Millis        `json:"timeout"`            // one attempt; 0 = none
	// StallTimeout ends an attempt that has shown no output, progress or checkpoint for so long; 0 = none.
	StallTimeout Millis      `json:"stall_timeout,omitempty"`
	OnSleep      OnSleep     `json:"on_sleep,omitempty"` // "" = OnSleepRelease
	User         string      `json:"user,omitempty"`     // "" = the node's own
	Lease        LeaseTerms  `json:"lease"`
	Retry        RetryPolicy `json:"retry"`
	Success      Success     `json:"success"`
}

// AsksShell returns the shell that the machine must have; "" = none, or any.
func (s *StageSpec) AsksShell() string {
	if s.Run == "" || s.Shell == "auto" {
		return ""
	}
	return s.Shell
}

// OnSleep says what happens to an attempt when its machine goes to sleep.
type OnSleep string

// The values of OnSleep.
const (
	OnSleepRelease OnSleep = "release" // it is stopped with its grace and goes on elsewhere from its checkpoint
	OnSleepKeep    OnSleep = "keep"    // it keeps its lease and goes on after waking, if that still holds
	OnSleepFinish  OnSleep = "finish"  // the machine is held awake until it has ended, as far as the system allows
)

// When is the condition for opening a stage, based on the results of the stages that it needs.
type When string

// The values of When.
const (
	WhenSuccess When = "success"
	WhenFailure When = "failure"
	WhenAlways  When = "always"
)

// Success says how many shards must succeed: a percentage, rounded up, or a number.
type Success struct {
	Percent  int  `json:"percent,omitempty"` // 1 … 100; 0 if Count is used
	Count    int  `json:"count,omitempty"`
	FailFast bool `json:"fail_fast,omitempty"` // cancel the rest of the stage once success is impossible
}

func (s Success) Needed(n int) int {
	if s.Count > 0 {
		return min(s.Count, n)
	}
	p := s.Percent
	if p == 0 {
		p = 100
	}
	return (n*p + 99) / 100
}

// Stage returns the index of a stage by name, -1 if there is none.
func (s *Spec) Stage(name string) int {
	for i := range s.Stages {
		if s.Stages[i].Name == name {
			return i
		}
	}
	return -1
}

type JobState string

// The job states; all but pending and running are final.
const (
	JobPending   JobState = "pending" // nothing of it has run yet
	JobRunning   JobState = "running"
	JobSucceeded JobState = "succeeded"
	JobPartial   JobState = "partial" // enough shards succeeded, not all
	JobFailed    JobState = "failed"
	JobCancelled JobState = "cancelled"
	JobExpired   JobState = "expired" // start_within or deadline passed
)

// Final reports whether the state never changes again (except by a person's retry).
func (s JobState) Final() bool { return s != JobPending && s != JobRunning }

type StageState uint8

// The stage states.
const (
	StageWaiting StageState = iota // waits for the stages that it needs
	StageOpen
	StageSucceeded
	StagePartial
	StageFailed
	StageSkipped // its `when` did not hold
	StageCancelled
)

func (s StageState) String() string {
	return [...]string{"waiting", "open", "succeeded", "partial", "failed", "skipped", "cancelled"}[s]
}

// Done reports whether nothing of the stage will run any more.
func (s StageState) Done() bool { return s >= StageSucceeded }

type ShardState uint8

// The shard states. A pending shard that waits for its retry time is shown as "backoff".
const (
	ShardPending ShardState = iota
	ShardAssigned
	ShardRunning
	ShardSucceeded
	ShardFailed // dead letter
	ShardCancelled
	ShardStates = int(ShardCancelled) + 1
)

func (s ShardState) String() string {
	return [...]string{"pending", "assigned", "running", "succeeded", "failed", "cancelled"}[s]
}

// Leased reports whether a node holds a lease on the shard.
func (s ShardState) Leased() bool { return s == ShardAssigned || s == ShardRunning }

// Done reports whether the shard will not run any more.
func (s ShardState) Done() bool { return s >= ShardSucceeded }

// DefaultQueue is the queue of a job file that names none. It is always there.
const DefaultQueue = "default"

// Balance says which of the fitting machines gets a shard of a queue's jobs.
type Balance string

// The values of Balance.
const (
	BalanceLeastLoaded    Balance = "least-loaded" // the default
	BalanceRoundRobin     Balance = "round-robin"
	BalanceModulo         Balance = "modulo"          // shard number modulo number of machines
	BalanceConsistentHash Balance = "consistent-hash" // the same shard to the same machine, as long as it is there
)

// Balances lists all balance strategies, the default first.
var Balances = []Balance{BalanceLeastLoaded, BalanceRoundRobin, BalanceModulo, BalanceConsistentHash}

// Known reports whether b is one of Balances.
func (b Balance) Known() bool { return slices.Contains(Balances, b) }

// Schedule says when a job runs. Exactly one of Cron, Every and At is set, and all defaults are filled in. Package task/schedule checks it
// and works out the planned times. Fields are only added.
type Schedule struct {
	Cron         string  `json:"cron,omitempty"` // five fields, or a word such as @daily
	Every        Millis  `json:"every,omitempty"`
	At           string  `json:"at,omitempty"`            // RFC 3339, or a local date and time in Timezone
	Timezone     string  `json:"timezone"`                // IANA name, never the machine's own
	Overlap      Overlap `json:"overlap"`                 // what happens while an earlier run is not over
	Missed       Missed  `json:"missed"`                  // what happens to occurrences that could not be fired when they were due
	MissedWithin Millis  `json:"missed_within,omitempty"` // an occurrence that is later than this does not run any more; 0 = no limit
	Jitter       Millis  `json:"jitter,omitempty"`
	Paused       bool    `json:"paused,omitempty"`
}

// Overlap says what happens to an occurrence while a run of the same schedule is not over.
type Overlap string

// The values of Overlap.
const (
	OverlapSkip    Overlap = "skip"
	OverlapQueue   Overlap = "queue"   // at most one waits
	OverlapReplace Overlap = "replace" // the running one is cancelled
	OverlapAllow   Overlap = "allow"
)

// Missed says what happens to occurrences that could not be fired when they were due.
type Missed string

// The values of Missed.
const (
	MissedSkip Missed = "skip"
	MissedOnce Missed = "once" // the latest one runs
	MissedAll  Missed = "all"  // the latest schedule.MaxMissed run
)
