// Package legacy keeps the data of version 0.0.1 usable. That version has other formats
// under the same numbers. Everything that lanjobs knows about it is here:
//
//	keys.go       its job-file keys, and what they mean today; jobfile.Migrated replaces them in stored text
//	spec.go       its JSON fields, which the API accepts beside today's; it writes only those of a shown schedule
//	snapshot*.go  converts the state in one of its backups into snapshot format 1
//	problem.go    the refusal of its data folders and machines, with the commands that carry them over
//
// Its Raft log is never replayed: that would need its whole state machine. A backup has the same state without the log.
//
// The package must not know the ledger's types. It reads and writes two formats that never change, so later changes of the ledger do not
// touch it. The files in testdata/compat/901d0a1 were written by that version, and test all of this.
package legacy

// Version names this version in messages.
const Version = "0.0.1"

// Commit is its git commit, from which tests build it.
const Commit = "901d0a1"
