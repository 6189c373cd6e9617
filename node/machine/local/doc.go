// Package local manages a node's configuration and data folder, and lets commands on the same machine find the node. It knows neither Raft
// nor the cluster's state.
//
// A data folder belongs to one node. Its node.db (Store) holds settings, counters, undelivered reports and the address book. The rules that
// the machine's owner has set (Rules) are kept when the node leaves its cluster.
//
// On failures:
//
//   - If node.db is damaged, Replace starts a new one. Undelivered reports are lost, and their leases expire.
//   - If the disk is full or not writable, Explain returns an error with advice.
//   - If the disk is slow, a write may return ErrStillWriting. It goes on, and later writes and Close follow it.
//   - If another process uses the folder, Open fails.
//   - If the node crashes, the next start counts the crash (Store.RecordStart).
//
// # Crashes
//
// The node records each start and the beginning of each shutdown (crashes.go), so a slow shutdown is no crash. Nodes inside `lanjobs run`
// do not count. The node sends the count when it registers, and resets it when the leader accepts. It also sends how many crashes it has
// had in a row. A clean stop, a loss of power, or ten minutes without a crash end the row. After three in a row the ledger marks the node
// as unstable, and it gets no work for a while (fsm/nodes.go).
//
// It also records in which boot of its machine it starts (boots.go). The leader learns from that whether the machine has restarted.
//
// # Copies
//
// A member notes the machine on which it first runs (origin.go). Other hardware alone proves nothing, because a disk may have moved. But
// when two machines meet under one node id, the one that is less like that machine notes that it is the copy.
//
// # Nodes of other users
//
// They are listed in a shared folder (nodes.go). Commands show this list but do not trust it.
package local
