package transport

import "lanjobs/task"

// These calls exchange information about files. File contents are sent over separate connections.
const (
	MethodFileInputs Method = "files.inputs"    // asks the leader for an attempt's input files
	MethodResults    Method = "files.results"   // asks the leader to record a shard's result files
	MethodWantsFiles Method = "files.wanted"    // asks the leader whether the files of a cancelled attempt are to be kept
	MethodKeepFiles  Method = "files.cancelled" // asks the leader to record those files
	MethodKeepers    Method = "files.keepers"   // asks the leader which machines could store a second copy
	MethodNeeded     Method = "files.needed"    // asks the leader which files the cluster still needs
	MethodMayLeave   Method = "files.mayleave"  // asks the leader whether a job still reads its input files from the caller
	MethodHave       Method = "files.have"      // asks a member which files it stores
	MethodFind       Method = "files.find"      // asks the leader to search all members for files
	MethodKeep       Method = "files.keep"      // asks a member to download files and respond when they are on its disk
	MethodOriginal   Method = "files.original"  // asks the submitting machine for an input file's size and modification time, and for a small one's content
)

// FileInputsRequest asks for the files of an attempt.
type FileInputsRequest struct {
	Ref   task.ShardRef
	Fence task.Fence `codec:"Token"`
	Item  *int64     // if set, only the file of the item at this position is wanted
}

// FileInputsReply lists an attempt's input files. Their names are unique.
type FileInputsReply struct {
	Home   task.Home
	Inputs []FileInput
	// Checkpoint has the files of the shard's checkpoint, if it has any. They replace the Inputs that its patterns cover.
	Checkpoint *task.CheckpointFiles `codec:",omitempty"`
	Shard      string                `codec:",omitempty"` // as JOB/STAGE/N; set with Checkpoint
	// Common names the inputs that all tasks of a stage with results get, also those embedded in the spec; sorted. It needs task.UntouchedInputs.
	Common []string `codec:",omitempty"`
	// KnownUntouched has those of Common that the task need not save if it leaves them untouched; sorted.
	KnownUntouched []string `codec:",omitempty"`
}

// FileInput is an input file of an attempt. A file without a checksum is read directly from the machine on which the job was submitted.
type FileInput struct {
	task.File
	Keepers []task.NodeID // the machines that stored the file when it was recorded
	Shard   string        // the shard that produced the file, as JOB/STAGE/N; empty for a submitted file
	Saved   bool          // an earlier attempt of the same shard saved the file, so the task may modify it
}

// ResultsRequest asks the leader to record a shard's result files, if the sender still holds the lease.
type ResultsRequest struct {
	Ref     task.ShardRef
	Fence   task.Fence `codec:"Token"`
	Files   []task.File
	Keepers []task.NodeID
	Final   bool
	Failed  bool
	LeftOut []task.Omission
	Reports bool `codec:",omitempty"`

	Untouched bool `codec:",omitempty"`
	Written   bool `codec:",omitempty"`
}

// WantsFilesRequest asks whether the files of a cancelled attempt are to be kept. The leader must have accepted its report.
type WantsFilesRequest struct {
	Ref   task.ShardRef
	Fence task.Fence
}

// WantsFilesReply answers a WantsFilesRequest.
type WantsFilesReply struct{ Wanted bool }

// KeepFilesRequest asks the leader to record the files of a cancelled attempt, which no longer has a lease.
type KeepFilesRequest struct {
	Ref     task.ShardRef
	Fence   task.Fence
	Files   []task.File
	Problem string // why the machine could not store all files, or ""
}

// KeepersRequest asks which machines could store a second copy of files. If Job is set, the machine on which it was submitted is preferred.
type KeepersRequest struct{ Job task.JobID }

// KeepersReply lists all other machines, starting with the best choice for a second copy.
type KeepersReply struct{ Keepers []Keeper }

// Keeper is a machine that could store the second copy of a job's files.
type Keeper struct {
	ID      task.NodeID
	Name    string
	Away    string // "asleep" or "silent" if the machine is unreachable, otherwise empty
	Removed bool
}

// NeededRequest asks the leader which files the cluster still needs. If Sure is set, the leader first confirms its leadership.
type NeededRequest struct {
	Sums []task.Sum
	Sure bool
}

// NeededReply says which of the files that a machine has asked for have a use.
type NeededReply struct {
	Sums      []task.Sum                // these stay while there is room
	Spare     []task.Sum                // recorded results that may go when their space is needed, even if they are among Sums
	Unfetched map[task.JobID][]task.Sum // results that become spare when their owner downloads them
}

// HaveRequest asks which files a machine has.
type HaveRequest struct {
	Sums    []task.Sum
	Check   bool // verify the files' checksums and delete corrupt files
	Promise bool // protect the files from deletion for some minutes, because a job will need them
	Brief   bool // that promise is for a download, which renews it
}

// HaveReply says which files a machine stores. Busy and Peers are hints about the first file of the request. They are set only if the files
// are large.
type HaveReply struct {
	Sums  []task.Sum
	Busy  bool          // a large download that begins with this file would be refused now
	Peers []task.NodeID // a few other machines that have asked for this file, and so may have it soon
}

// FindRequest asks who has some files.
type FindRequest struct {
	Sums   []task.Sum
	Except []task.NodeID // the copies of these machines are of no use to the caller
}

// FindReply is the outcome of a search, which ends when it has found all files or asked all members.
type FindReply struct {
	Holders  []task.NodeID // together they have all the files that were found
	Missing  int           // how many files were not found
	Answered []task.NodeID
}

// OriginalRequest identifies an input file on the machine on which its job was submitted.
type OriginalRequest struct {
	Offer task.Sum
	Name  string
	UpTo  int64 `codec:",omitempty" json:"-"` // the size up to which the caller wants the content in the reply
}

// OriginalVersion has the size and modification time of an input file, which reveal whether the file has changed.
type OriginalVersion struct{ Size, Modified int64 }

// OriginalReply describes an input file. A small file may come with it, which saves a download.
type OriginalReply struct {
	OriginalVersion
	Content []byte `codec:",omitempty"`
}

// HasContent reports whether the reply has the whole file.
func (r *OriginalReply) HasContent() bool { return int64(len(r.Content)) == r.Size }

// KeepRequest asks a member to store a copy of files.
type KeepRequest struct {
	Files []task.File `json:"files"`
	// CheckpointOf is set if the files are those of an attempt's checkpoint. Replaces then says that the ledger has recorded the attempt's
	// previous checkpoint, so that it can no longer record any of the earlier requests.
	CheckpointOf task.Fence `codec:",omitempty"`
	Replaces     bool       `codec:",omitempty"`
}
