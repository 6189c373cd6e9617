// Package transport implements the communication between the nodes and clients of a cluster.
//
// It provides a node's single TLS port, the calls between nodes, and the client of the HTTP API. It carries messages about jobs and Raft
// without interpreting them. Nodes are identified by their certificates, never by their addresses.
//
//   - A node that cannot be reached causes task.ErrNoLeader. The call may or may not have been executed, and may be retried.
//   - A large request or answer may take as long as it makes progress (progress.go).
//   - Anonymous callers, clients and members have separate limits, so one group cannot crowd out another.
//   - Handshakes take turns at both ends (throttle.go, muxturns.go). Those for Raft and renewals have turns of their own.
//   - A panic while serving a connection or request ends only that connection or request.
//
// Its sub-packages handle keys and certificates (identity), addresses (discovery), admission (join), Raft's streams (raftnet) and members
// without an open port (relay).
//
// Calls are MessagePack with field names, and unknown fields are skipped. The long lists between worker and leader use task/wire inside the
// message, because the names of the fields would be most of the work.
package transport
