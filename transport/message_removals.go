package transport

import (
	"lanjobs/task"
	"lanjobs/task/wire"
)

// The calls by which a node asks the leader what to delete after jobs were removed.
const (
	MethodRemovals  Method = "removals"
	MethodForgotten Method = "forgotten" // takes Attempts, and returns those that belong to no stored job
)

// RemovalsRequest asks which jobs were removed since a node last deleted what belongs to them.
type RemovalsRequest struct {
	Since uint64 // the Count of the last reply that the node has carried out
}

// RemovalsReply lists the files of removed jobs that no other job has.
type RemovalsReply struct {
	Count uint64 // how many jobs were removed in all
	Files []RemovedFile
	Fence task.Fence // no attempt of a removed job has a higher one
}

// RemovedFile is a file of a removed job.
type RemovedFile struct {
	Sum      task.Sum
	EndedAgo task.Millis // how long ago the job ended; only the first programs of level 6 read it
}

// Attempts lists attempts by their fences.
type Attempts struct{ Fences wire.Fences }
