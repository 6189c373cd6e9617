package apitype

import (
	"strings"
	"time"

	"lanjobs/task"
)

// StorageView says what a machine has in its data folder.
type StorageView struct {
	Bytes   int64        `json:"bytes"`
	Kinds   []StoredKind `json:"kinds"`
	Problem string       `json:"problem,omitempty"` // why the machine has not told; Kinds is then empty
}

// StoredKind is what a machine stores of one kind.
type StoredKind struct {
	Kind    string `json:"kind"` // see docs/reference/storage.md; later versions may add kinds
	Files   int    `json:"files"`
	Bytes   int64  `json:"bytes"`
	FreedBy string `json:"freed_by"` // for people
}

// Title returns the kind's name for people.
func (k StoredKind) Title() string { return strings.ReplaceAll(k.Kind, "_", " ") }

// The kinds of inputs and results.
const (
	StoredNeeded = "needed_files" // results that nobody has fetched, and files that a job or schedule still reads
	StoredFiles  = "job_files"    // the other files of stored jobs; all files, if the leader does not answer
	StoredCache  = "cache"        // files that no stored job has
)

// OldJobsBody asks to delete the jobs that ended long ago.
type OldJobsBody struct {
	OlderThanSeconds float64 `json:"older_than_seconds"`
	// TrustClock also deletes the jobs that are old only by the leader's wall clock, and not by the cluster uptime.
	TrustClock bool `json:"trust_clock,omitempty"`
}

// OldJobsReply says which old jobs were deleted, and which stay.
type OldJobsReply struct {
	Deleted []task.JobID `json:"deleted"` // in a dry run, all that would be deleted
	Left    int          `json:"left"`    // how many more a repeated request deletes
	Kept    []KeptJobs   `json:"kept"`
	Now     time.Time    `json:"now"` // the leader's wall clock
}

// KeptJobs lists the old jobs that stay for one reason.
type KeptJobs struct {
	Reason task.KeepReason `json:"reason"`
	Jobs   []task.JobID    `json:"jobs"`
}
