// Package disk monitors the disk that holds a node's data folder for failed writes, slow writes and low space.
//
// A machine whose disk hangs still responds on the network, so only the machine itself can detect the problem. The package knows nothing of
// Raft or leases. Its callers react as follows:
//
//   - If a write hangs, a leader steps down after 2 s, and a worker stops renewing its leases after 10 s.
//   - If writes fail, both happen at once. The node resumes when a test write succeeds.
//   - If the disk is full, the node takes no work, and the ledger lives on its Reserve. A leader hands over if another voter has room.
//   - If the disk is nearly full, the node's status shows a warning.
//
// A leader or candidate whose disk hangs must stop sending, because its heartbeats would prevent an election. A disk that has been idle for
// ten minutes is not tested, so that it can spin down.
package disk
