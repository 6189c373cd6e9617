// Package transport is how the nodes and clients of a cluster talk to each other.
//
// It owns the one port of a node with its TLS and protocols, the calls between nodes, and the client of the HTTP API. It knows neither jobs
// nor Raft's state beyond the messages that it carries. Whoever answers at an address must prove to be the node that was meant.
//
//   - A node that cannot be reached gives task.ErrNoLeader: the call may be repeated, and whether it was served is not known.
//   - Strangers, clients and members have limits of their own, so none of them can take the place of the others.
//   - A panic in the service of one connection or request ends only that one.
//
// Its sub-packages handle keys and certificates (identity), addresses (discovery), admission (join) and Raft's streams (raftnet).
package transport
