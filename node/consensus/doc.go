// Package consensus runs hashicorp/raft for a node. It does not know what a leader decides, or who should vote (node/voters).
//
//   - Replica wraps the Raft instance and reports the leader and the voters.
//   - Ledger applies committed entries to the cluster's state.
//   - Terms calls a function for each term in which this node is the leader.
//   - Transfer hands leadership to a voter that has the whole log.
//   - Digests compares the members' ledgers.
//
// This package and raftnet.Transport work around several faults of the library. The tests reproduce each fault in virtual time.
//
// On failures:
//
//   - If the leader cannot commit anything, it logs an error that asks for a restart.
//   - If an entry was written by a newer version, the ledger stops applying entries and reports why.
//   - If the disk hangs, the node stops acting as the leader, unless it is the only voter.
//   - If a leadership transfer fails, the node stops anyway, and the others hold an election.
package consensus
