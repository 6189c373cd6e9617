// Package filestore keeps the files of jobs on this machine: one folder, with one file for each content, named by its SHA-256. It knows
// nothing of jobs or of other machines. Before it deletes a file, it asks whether the cluster needs it.
//
// # When something fails
//
//	process killed, power cut    the partial file stays and can be resumed; a file gets its final name only after it is verified and synced
//	a task writes to its input   the modification time changes, so the file is verified before its next use, and deleted if it is corrupt
//	disk nearly full             files that nobody needs are deleted; if that is not enough, the error is a *NoRoomError
//	no leader                    nothing is deleted
package filestore
