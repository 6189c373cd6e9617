package task

import "slices"

// A launcher is the job of a line with --schedule whose list or files must be read again for each run. Its only task repeats the line on
// the machine where it was typed: it submits the work as child jobs, and writes their results into the folder.

// LauncherCommand is the command of a launcher.
var LauncherCommand = []string{"lanjobs", "task", "launch"}

// The keys in the key-value store of a launcher.
const (
	ChildKey    = "child"    // the id of the latest child job; the ledger writes it
	CountsKey   = "files"    // FileCounts as JSON
	WaitingKey  = "waiting"  // a list of WaitingFile as JSON; absent if no file waits
	ReplacedKey = "replaced" // ReplacedFiles as JSON; absent if no file is kept
)

// SecretsKey is in the key-value store of a job whose output may have secrets that its spec does not show. A launcher writes it before it
// submits a job that has some, and so does an update of such a job. No key is ever removed.
const SecretsKey = "lanjobs.secrets"

// Parent names the attempt of a launcher that has submitted a job.
type Parent struct {
	Job   JobID `json:"job"`
	Fence Fence `json:"fence"`
}

// FileCounts says how far the source files of a folder are.
type FileCounts struct {
	Done    int `json:"done"`
	Waiting int `json:"waiting"`
	Failed  int `json:"failed"`
	// Doubtful counts the files whose results may not be whole. They are not among Done.
	Doubtful int `json:"doubtful,omitempty"`
	// Replaced counts the files that are kept in .lanjobs-replaced, because results have taken their places.
	Replaced      int   `json:"replaced,omitempty"`
	ReplacedBytes int64 `json:"replaced_bytes,omitempty"`
}

// ReplacedFiles says how much is kept in .lanjobs-replaced beside the results of a line.
type ReplacedFiles struct {
	Files   int   `json:"files"`
	Bytes   int64 `json:"bytes"`
	IsLarge bool  `json:"large,omitempty"` // they take more than a tenth of the free space of their disk
}

// WaitingFile is a source that a run has left for the next one, because a program has it open or changes it.
type WaitingFile struct {
	Name     string `json:"name"` // as people read it
	Size     int64  `json:"size"`
	Modified int64  `json:"modified"` // Unix milliseconds, by the clock of its disk
}

// IsLauncher reports whether the job is a launcher.
func (s *Spec) IsLauncher() bool {
	return len(s.Stages) == 1 && s.Stages[0].Resources.NoSlot && slices.Equal(s.Stages[0].Command, LauncherCommand)
}

// HasSlotless reports whether a stage of the job needs no slot.
func (s *Spec) HasSlotless() bool {
	return inAnyStage(func(st *StageSpec) bool { return st.Resources.NoSlot })(s)
}
