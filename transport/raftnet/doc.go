// Package raftnet carries Raft's messages between nodes.
//
// A Layer opens and accepts streams. Each stream begins with a message that names both nodes, the cluster and its generation. A Transport
// connects one running Raft instance to a Layer, and adds checks that hashicorp/raft lacks.
//
// The package does not handle addresses, certificates or replicated state. Callbacks dial the nodes and decide which of them to refuse.
//
//   - A stream that reaches the wrong node, cluster or generation is refused, and both sides learn the reason.
//   - Requests to an unreachable peer time out, and Raft retries them.
//   - A request of any size may take as long as it makes progress (stream.go). A leader does not step down for the late answers of a slow
//     link (heartbeat.go), and a follower goes on answering while a snapshot arrives (snapshot.go).
//   - An idle leader sends no heartbeats, and a busy one none to a stand-by that answers (idle.go). After 10 seconds without an entry, it
//     sends only one request every 1 to 4 seconds (rest.go).
//   - Entries for a sleeping follower wait until it wakes, the term ends or the follower is removed (sleeper.go).
//   - The leader knows which followers are not up to date (lag.go).
//   - If the leader's process ends, its machine closes its streams and its port. The voters then elect another at once (succession.go).
//   - A machine whose demotion the voters have missed leads until they have it, because they could elect nobody else (demoted.go).
//   - A node whose disk hangs sends no heartbeats, entries or vote requests, so that another one can lead.
//   - After a failed write or deletion, Raft reads no entry that should be gone, and catches up once the disk works (safelog.go).
package raftnet
