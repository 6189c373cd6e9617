package task

import (
	"path"
	"slices"
	"strings"
)

// ChoosesCheckpointFiles reports whether the stage has the key checkpoint_files, even with an empty list.
func (s *StageSpec) ChoosesCheckpointFiles() bool { return s.CheckpointFiles != nil }

// StoresFiles reports whether the cluster stores any files that the stage's tasks write.
func (s *StageSpec) StoresFiles() bool { return s.KeepsFiles() || len(s.CheckpointFiles) > 0 }

// Checkpoint is the progress that a task has saved; the next attempt gets it.
type Checkpoint struct {
	Seq  uint64 `json:"seq"`
	Data []byte `json:"data"`
	// Output is the content of the file LANJOBS_OUTPUT. A stage that is not Strict saves it only with checkpoint_files.
	Output []byte `json:"output,omitempty" codec:",omitempty" wire:"later"`
}

// CheckpointFiles is the part of a task's private directory that belongs to a checkpoint. The next attempt finds these files and folders,
// and nothing else that the patterns cover.
type CheckpointFiles struct {
	Patterns []string // the stage's checkpoint_files at that time, with their variables expanded, and the journals of its databases
	Files    []File   // sorted by name
	Folders  []string // the empty folders
	Keepers  []NodeID // the machines that stored the files
	// Links take the place of their copies in Files and Folders, where the machine can make links. They need WholeCheckpoints.
	Links []CheckpointLink `codec:",omitempty" wire:"later"`
	// Open names those of Files that were open for writing at an automatic save. It and Revived need RevivedFiles.
	Open    []string      `codec:",omitempty" wire:"later"`
	Revived []RevivedFile `codec:",omitempty" wire:"later"`
}

// HasAbsoluteLinks reports whether the files need AbsoluteLinks. The set may be nil.
func (set *CheckpointFiles) HasAbsoluteLinks() bool {
	return set != nil && slices.ContainsFunc(set.Links, CheckpointLink.IsAbsolute)
}

// CheckpointLink is a symbolic link of a checkpoint that stays in the task's directory.
type CheckpointLink struct {
	Name string
	// Text is always relative, and is what readlink prints for a relative link. In an absolute link, the way up from the link's folder
	// stands for the task's directory.
	Text string
	Base LinkBase `codec:",omitempty" wire:"later"`
}

// LinkBase says with which path the text of a link has begun. The next attempt has another directory, and gets the same form of its path.
type LinkBase uint8

// The values of LinkBase.
const (
	LinkRelative        LinkBase = iota
	LinkFromDir                  // the task's directory, as $PWD has it
	LinkFromResolvedDir          // the same without links, as pwd -P prints it
)

// IsAbsolute reports whether the task has made the link with an absolute path.
func (l CheckpointLink) IsAbsolute() bool { return l.Base != LinkRelative }

// Target returns the name to which the link leads.
func (l CheckpointLink) Target() string { return path.Join(path.Dir(l.Name), l.Text) }

// IsValid reports whether the link stays in the task's directory, and takes no detour through a folder that the checkpoint might lack.
func (l CheckpointLink) IsValid() bool {
	hasDetour := strings.Count(l.Text, "..") != strings.Count(path.Clean(l.Text), "..")
	isDirect := l.Text != "" && len(l.Text) <= MaxFileName && !path.IsAbs(l.Text) && !hasDetour
	return isDirect && BadFileName(l.Name) == "" && BadFileName(l.Target()) == ""
}

// Unsaved names something that a task had written before a checkpoint, and that the next attempt would not get.
type Unsaved struct {
	Kind UnsavedKind
	File string // empty for UnsavedStep and UnsavedOutput
}

// UnsavedKind says what a checkpoint has left behind. A higher value is more likely to be missed.
type UnsavedKind uint8

// The values of UnsavedKind.
const (
	UnsavedStep    UnsavedKind = iota + 1 // the rest of a step: the task has saved its first files only after it was told to stop
	UnsavedWork                           // a file from which the task may make its results later
	UnsavedOutput                         // lines of the file LANJOBS_OUTPUT
	UnsavedResult                         // a file that matches the stage's results
	UnsavedJournal                        // the journal of an SQLite database, which was being rewritten
)

// CheckpointSave is all that one call of lanjobs task checkpoint sends to the ledger.
type CheckpointSave struct {
	Data    []byte
	Output  []byte           // see Checkpoint
	Files   *CheckpointFiles // nil unless the stage's checkpoint_files has a pattern
	Unsaved Unsaved          // zero if nothing is known to be left behind
	// AfterStop is true if the stage has checkpoint_every, and the task was told to stop before the save.
	AfterStop bool
}

// WentBack is the ledger's warning that a shard has got one more attempt, from that earlier checkpoint. Its name is the shard's number.
const WentBack WarningKind = "went-back"

// Obstacle says why checkpoint_every does not save a task's state.
type Obstacle struct {
	Kind   ObstacleKind
	Detail string
}

// ObstacleKind says what the Detail of an Obstacle is.
type ObstacleKind uint8

// The values of ObstacleKind.
const (
	ObstacleHalfWritten ObstacleKind = iota + 1 // a file that was half written whenever lanjobs looked
	ObstacleNoMatch                             // a pattern of checkpoint_files that matches no file
	ObstacleError                               // the text of an error
)
