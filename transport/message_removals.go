package transport

import (
	"lanjobs/task"
	"lanjobs/task/format/wire"
)

// The calls by which a node asks the leader what to delete after jobs were removed.
const (
	MethodRemovals  Method = "removals"
	MethodForgotten Method = "forgotten" // takes Attempts, and returns those that belong to no stored job
	MethodOrphans   Method = "orphans"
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

	Deleted uint64      // changes whenever a job is deleted, also by retention
	Uptime  task.Millis // the cluster uptime
}

// RemovedFile is a file of a removed job.
type RemovedFile struct {
	Sum      task.Sum
	EndedAgo task.Millis // how long ago the job ended
}

// Attempts lists attempts by their fences.
type Attempts struct{ Fences wire.Fences }

// OrphansRequest asks which files no stored job has. If Sure is set, the leader first confirms its leadership.
type OrphansRequest struct {
	Sums []task.Sum
	Sure bool
}

// OrphansReply lists the files that no stored job has, and says which ledger knows that.
type OrphansReply struct {
	Sums       []task.Sum
	Cluster    string
	Generation uint64
	Uptime     task.Millis
}
