// Package folderitem reads a folder that is the item of a task, and restores it on the machine that runs the task.
//
// Such a folder is taken whole. No filter applies, except for lanjobs's own files and the item's results (ResultsIn). A symbolic link is
// never followed. Sockets, pipes and devices are left out, and the Tree names them.
//
// The folder travels as one stored file, a tar archive. So it costs the ledger one entry however many files it has, and each attempt gets
// the folder as it was at the submit. A Tree always gives the same archive, which is therefore never kept on the submitter's disk: one
// pass computes its checksum, and a second one uploads it.
//
// # When something fails
//
//	an entry cannot be read, or has an impossible name   Read or Pack fails and names it
//	the folder has more than MaxEntries                  Read stops there, and fails
//	the folder changes while it is read                  Read or Pack returns ErrChanged
//	the machine cannot hold a name or a link             Unpack fails and names it
package folderitem
