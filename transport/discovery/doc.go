// Package discovery finds the machines of a cluster and remembers where they are.
//
// It owns the address book, gossip between members (hashicorp/memberlist), and the search on the local network, by which new machines
// find a cluster and members find each other after all their addresses have changed. It also looks at this machine's network
// interfaces. It decides nothing about membership, and nothing it says is believed before TLS has shown who answers at an address.
//
//   - Without a network it waits for one. The address book keeps the last known addresses of everybody.
//   - Where a firewall blocks UDP, gossip goes on over TCP, more slowly.
//   - The memory, connections and answers that an unauthenticated sender can cause are limited.
package discovery
