// Package raftstore stores Raft's log, vote and snapshots in a node's data folder. It uses no network and does not start Raft.
//
// A node that has lost log entries must not vote again under its id, because it could contradict what it has acknowledged. To detect such a
// loss, Open compares the store with the ids and progress recorded in a separate file, raft.mark.
//
// Each entry has a checksum (checksum.go), and so has each snapshot (snapshotfolder.go). Open verifies the snapshots and the entries after
// the newest. Older entries are verified when they are read. Open also verifies the layout of bbolt's pages. The term and the vote have no
// checksum, and only raft.mark notices a page that has returned to an earlier version.
//
// On failures:
//
//   - If the log is missing, outdated, damaged or another node's, Open returns a *LostError. The caller rejoins under a new id.
//     If no other machine has a copy, a user can continue with the part before the damage (salvage.go).
//   - If the newest snapshot covers the damaged entries, the log only gets shorter.
//   - If damage is found while Raft runs, the node takes a snapshot of its memory, and opens the stores again.
//   - If a snapshot is damaged, it is set aside. An older snapshot and the log may replace it.
//   - Each repair after damage is noted until the leader has opened an alert about it (repairs.go).
//   - If the store belongs to an older generation of the cluster, it is replaced by an empty one (next.go).
//   - If the disk fails while Raft runs, calls whose errors would make Raft panic block until the disk works again (watched.go).
//
// If the store keeps failing although the disk works, the node reopens its data folder: the disk was plugged in again, or the file is
// damaged.
//
// One write switches the generation: the one to identity.json. The new log is prepared in raft.next before that, and replaces the folder
// raft when the store is next opened (next.go). After a crash, the switch is either completed or discarded.
package raftstore
