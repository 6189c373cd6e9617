package task

// A program such as make deletes its unfinished file when it is told to stop. The checkpoint still restores that file, because other programs
// delete good state then. These types carry what is known about it, so that a job can warn if it is taken for finished.

// MaxRevived bounds Report.Deleted and CheckpointFiles.Revived. Further files are restored without a word.
const MaxRevived = 100

// DeletedFile is one of the checkpoint_files that a task has deleted after it was told to stop.
type DeletedFile struct {
	Name    string
	GrownTo int64 // its last known size if the task was appending to it, or else 0
}

// RevivedFile is a file that a checkpoint restores, and to which no attempt has written since. It is a DeletedFile that was open for
// writing at the save or has grown afterwards, or a target that make was writing at the save.
type RevivedFile struct {
	Name    string
	WasUsed bool // an attempt may have read it; it then stays listed even if that attempt has deleted it
}
