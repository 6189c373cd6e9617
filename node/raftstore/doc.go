// Package raftstore keeps Raft's log, vote and snapshots in the data folder of a node, and notices when they are lost, outdated or damaged.
//
// A node whose log is lost or damaged must not vote again under its id: it could vote against what it once confirmed. So Open compares the
// store with a mark beside it (raft.mark), and refuses with a *LostError what is older, damaged or another node's. The caller then sets the
// store aside and joins again under a new id. The package knows no network and starts no Raft.
//
//	the log is missing, older or damaged   Open fails with a *LostError
//	a snapshot is damaged                  it is set aside; an older one and the log may still have everything
//	the store is of an earlier history     it is set aside, and an empty one begins (next.go)
//	the disk fails while Raft runs         calls that Raft would panic at wait until the disk works again (watched.go)
package raftstore
