// Package filestore keeps the files of jobs on this machine: one folder, with one file for each content, named by its SHA-256. It knows
// nothing of jobs or of other machines. Before it deletes a file, it asks whether the cluster needs it.
//
// # When something fails
//
//	process killed, power cut    SUM.part stays, and the next Begin continues it. A file gets its name only after it was checked and synced.
//	a task writes to its input   the time of the file has changed, so the file is read again before its next use, and deleted if it differs
//	disk nearly full             files that nobody needs are deleted; if that is not enough, the error is a *NoRoomError
//	no leader                    nothing is deleted
package filestore
