package task

// Spec is a parsed and validated job file, with all defaults filled in. The cluster stores the JSON of each distinct spec once, so later
// versions may add fields but not remove them. A new field is left out of the JSON while it is zero, and has a row in Features.
type Spec struct {
	Name           string      `json:"name"`
	Description    string      `json:"description,omitempty"`
	Labels         []KV        `json:"labels,omitempty"` // sorted by name
	Queue          string      `json:"queue"`
	Priority       int         `json:"priority"`
	IdempotencyKey string      `json:"idempotency_key,omitempty"`
	KeyWindow      Millis      `json:"key_window,omitempty"`
	Schedule       *Schedule   `json:"schedule,omitempty"`     // nil: the job runs once, now
	Deadline       Millis      `json:"deadline,omitempty"`     // time limit of the whole job, counted from its first start; 0 means no limit
	StartWithin    Millis      `json:"start_within,omitempty"` // the job expires if it has not started this long after its submit; 0 = never
	Notify         string      `json:"notify,omitempty"`       // the channel that gets a message when the job ends
	Retain         Millis      `json:"retain"`
	Files          []File      `json:"files,omitempty"` // input files that every stage gets
	Home           Home        `json:"home,omitzero"`
	Dir            string      `json:"-"`                // the folder with the input files; only the submitting command knows it
	Stages         []StageSpec `json:"stages"`           // in dependency order
	Source         string      `json:"source,omitempty"` // the job file as submitted

	FromCommand bool   `json:"from_command,omitempty"` // the job was typed after "run --"
	Reader      Reader `json:"reader,omitempty"`       // set by the submit of a command that waits for the output; see HasReader

	// FromRun says that lanjobs run has submitted the job, so a retry that waits fails unless it can write all results.
	FromRun bool `json:"from_run,omitempty"`
	// Recipe names the recipe that Source is. It is set only for a job with an idempotency key (package given).
	Recipe string `json:"recipe,omitempty"`

	// Line is the command line that made the schedule. Commands show it, and schedule edit parses it, so its syntax is a stored format
	// (package runline). Read it through package origin.
	Line   string `json:"line,omitempty"`
	Parent Parent `json:"parent,omitzero"`

	Params []Param `json:"params,omitempty"` // in the order of the job file
	// Origins has the paths of the input files and folders that are not in Dir, by their names in the job. Like Dir, it is not stored.
	Origins map[string]string `json:"-"`
	Into    string            `json:"-"` // the folder for the results, if the submitting command does not write them into the current one
	BuiltIn bool              `json:"-"` // the job is a recipe, whose hints an older cluster can do without
	// Incidental has the input files that are sent only because a node_modules keeps its hidden folders. They outdate no result of --sync.
	Incidental map[string]bool `json:"-"`
}

type JobState string

// The job states; all but pending and running are final.
const (
	JobPending   JobState = "pending" // no shard has started yet
	JobRunning   JobState = "running"
	JobSucceeded JobState = "succeeded"
	JobPartial   JobState = "partial" // not all shards succeeded, but enough for success.at_least
	JobFailed    JobState = "failed"
	JobCancelled JobState = "cancelled"
	JobExpired   JobState = "expired" // the job missed its start_within or deadline limit
)

// JobStates lists all states of a job.
var JobStates = []JobState{JobPending, JobRunning, JobSucceeded, JobPartial, JobFailed, JobCancelled, JobExpired}

// Final reports whether the state never changes again (except by a person's retry).
func (s JobState) Final() bool { return s != JobPending && s != JobRunning }
