// Package task defines the basic types of lanjobs: Job, Stage, Shard, Attempt, Lease, Fence, Checkpoint, Node, and the pure rules that
// follow from these alone, such as the deadlines of a lease, the waits between attempts, and which node meets a requirement.
// docs/reference/glossary.md has one meaning for each word, and most files are named after such a word. oldlevels.go lists what each level
// has added.
//
// A fixed text is one that released nodes send or store, and that code must recognise. It never changes, because nodes of different
// versions read each other's texts. It is written and parsed only beside its type, which all other code uses. Add none: send a new fact as
// a typed field. fsm/reasons.go holds the sentences that the ledger itself writes.
//
// Of lanjobs this package imports only helpers in task/text. It opens no file, reads no clock, uses no random numbers and starts no
// goroutine, so that the ledger (package fsm) may use all of it.
//
// That holds for this package, not for its folder. The packages below it have what one machine can know and do about a job, without a cluster.
//
//	spec      the job-file language: from what a person gives to a Spec, and back
//	policy    pure decisions, such as the calendar and when a machine yields
//	format    how data is sent and stored
//	runner    runs one attempt on this machine
//	folders   shared folders, the data folder, and the copies of replaced files
//	video     reads the length of a video file, and finds damage in it
//
// The folders text and system have helpers that know nothing of jobs.
package task
