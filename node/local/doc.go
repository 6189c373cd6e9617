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
//   - If another process uses the folder, Open fails.
//   - If the node crashes, the next start counts the crash (Store.RecordStart).
package local
