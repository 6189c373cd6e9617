// Package storage deletes what deleted jobs have left on this machine, and measures what the machine stores. It reads no ledger: it asks
// the leader. No wall clock decides what goes.
//
// # When something fails
//
//	no leader                        nothing is deleted
//	the machine was off              it searches all its output after the start, and catches up on removed files by the ledger's count
//	the leader is outdated           it knows fewer deleted jobs, and never calls an attempt forgotten that it has not granted yet
//	an outdated backup is restored   the output from before stays for a week of cluster uptime, unless a person removes a job
//	the file "removals" is damaged   all removals are carried out again, and that week begins again
package storage
