package transport

import "lanjobs/task"

// The calls about files. Their contents travel on connections of their own (ALPNFiles).
const (
	MethodFileInputs Method = "files.inputs"   // to the leader: which files does this attempt get?
	MethodResults    Method = "files.results"  // to the leader: record these results
	MethodKeepers    Method = "files.keepers"  // to the leader: which machines could keep a second copy?
	MethodNeeded     Method = "files.needed"   // to the leader: which of these files does the cluster still need?
	MethodHave       Method = "files.have"     // to any member: which of these files do you have?
	MethodKeep       Method = "files.keep"     // to any member: fetch these files, and answer when they are on your disk
	MethodOriginal   Method = "files.original" // to the home of a job: size and time of an original file
)

// FileInputsRequest asks for the files of an attempt.
type FileInputsRequest struct {
	Ref   task.ShardRef
	Token task.Token
}

// FileInputsReply answers it. No name appears twice.
type FileInputsReply struct {
	Home   task.Home
	Inputs []FileInput
}

// FileInput is a file that an attempt gets. Without a sum it is an original, which is read at the home of the job.
type FileInput struct {
	task.File
	Keepers []task.NodeID // that had it when it was recorded
	Shard   string        // that left it, as JOB/STAGE/N; "" = it came with the job
	Saved   bool          // an earlier attempt of the same shard saved it, so the task may change it
}

// ResultsRequest records results under the lease; see fsm.PutResults.
type ResultsRequest struct {
	Ref     task.ShardRef
	Token   task.Token
	Files   []task.File
	Keepers []task.NodeID
	Final   bool
}

// KeepersRequest asks where the second copy of files should go. The home of Job comes first; Job may be "".
type KeepersRequest struct{ Job task.JobID }

// KeepersReply has all other machines, the best one first.
type KeepersReply struct{ Keepers []Keeper }

// Keeper is a machine that keeps files.
type Keeper struct {
	ID      task.NodeID
	Name    string
	Away    string // "asleep" or "silent"; "" = it is there
	Removed bool
}

// NeededRequest asks which files the cluster needs. With Sure, the leader first proves that it still leads.
type NeededRequest struct {
	Sums []task.Sum
	Sure bool
}

// HaveRequest asks which files a machine has.
type HaveRequest struct {
	Sums    []task.Sum
	Check   bool // read them, and delete those whose sum is wrong
	Promise bool // keep them for some minutes: they are about to be needed
}

// SumsReply answers NeededRequest and HaveRequest.
type SumsReply struct{ Sums []task.Sum }

// OriginalRequest names an original file at the home of a job.
type OriginalRequest struct {
	Offer task.Sum
	Name  string
}

// OriginalReply tells one version of an original file from another.
type OriginalReply struct{ Size, Modified int64 }

// FilesBody is a list of files: the request of MethodKeep, and the body of API requests about files.
type FilesBody struct {
	Files []task.File `json:"files"`
}

// OfferBody is the body of POST /v1/files/offers: original files that other machines may read on this one.
type OfferBody struct {
	Dir   string   `json:"dir"`
	Names []string `json:"names"`
}

// MissingView answers POST /v1/files/missing.
type MissingView struct {
	Node    task.NodeID        `json:"node"`    // that has answered
	Arrived map[task.Sum]int64 `json:"arrived"` // for each file that it lacks, how many bytes it has
}

// CopyView answers POST /v1/files/copies.
type CopyView struct {
	Keeper  string `json:"keeper,omitempty"`  // the name of the machine that has the second copy
	Problem string `json:"problem,omitempty"` // why there is none; both are "" if the cluster has no other machine
}
