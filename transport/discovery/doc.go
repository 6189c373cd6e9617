// Package discovery finds the machines of a cluster and remembers where they are.
//
// The package contains the address book, gossip between members (hashicorp/memberlist), and a broadcast search on the local network. The
// search lets new machines find a cluster, and lets members find each other after all their addresses have changed. The package does not
// decide membership. Its addresses are only hints until TLS has authenticated the node behind them.
//
//   - If the machine has no network, gossip waits for one. The address book keeps the last known addresses.
//   - Where a firewall blocks UDP, gossip goes on over TCP, more slowly.
//   - The memory, connections and answers that an unauthenticated sender can cause are limited.
package discovery
