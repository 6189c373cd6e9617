// Package discovery finds the machines of a cluster and remembers where they are.
//
// The package contains the address book, gossip between members (hashicorp/memberlist), and a broadcast search on the local network. The
// search lets new machines find a cluster, and lets members find each other after all their addresses have changed. The package does not
// decide membership. Its addresses are only hints until TLS has authenticated the node behind them.
//
//   - If the machine has no network, gossip waits for one. The address book keeps the last known addresses.
//   - Where a firewall blocks UDP, gossip goes on over TCP, more slowly.
//   - Datagrams and streams for a member that accepts no incoming connections take a detour (detour.go).
//   - The memory, connections and answers that an unauthenticated sender can cause are limited.
//
// # Contacts
//
// Gossip costs each member the same in a cluster of any size, so only gossip watches all members. For all else a member talks to its
// contacts (contacts.go), and to others only for a reason such as a file. Where any member could answer, as after a search, only a few
// do. A new node also calls the members that the news of its join has missed (strangers.go).
//
// # Addresses
//
// A node is identified by its UUID, and Raft's configuration holds no addresses. Gossip spreads addresses and hints about who is reachable.
// It decides nothing: leases decide about work, and Raft about membership.
//
// A node announces the addresses through which its members are reached, and judges an adapter by its name only where it knows nothing
// better (rank.go). Each member sends to whichever of them it reaches (reached.go).
//
// A node first tries the last known addresses and those it joined through. While members are missing, it also broadcasts a query on each
// interface, at doubling intervals (query.go). The query is encrypted with a key that never changes. A member that receives it connects to
// the sender over TLS. A machine without a cluster has no key yet, so its query is not encrypted, and the answer is only a hint
// (docs/internals/security.md).
//
// A datagram does not prove who sent it. So gossip accepts a machine (gate.go), and the address book a new address, only after a TLS
// handshake. keyring.go encrypts the datagrams, because memberlist's own decryption panics on some input. Gossip streams use TLS and need
// no gossip key, so machines with different keys still find each other.
//
// # VPNs
//
// A VPN may be metered or an employer's, so it is only a fallback, and only for a machine whose user has chosen it (tunnels.go). Each node
// announces its VPN addresses in a field of their own. That sends nothing into a VPN.
//
//   - Only the machine that has chosen a VPN opens a path through it. It does so when a member's announced addresses have failed and it
//     seems to have left the LAN, and only to addresses whose route leaves by that VPN.
//   - A member uses a path only after it was called through it. So a machine with another VPN, whose routes may cover the same addresses,
//     sends nothing there.
//   - A path is used only while its route leaves by the VPN. It ends when the announced addresses answer again (node/members/network).
//
// A VPN through which members are reached anyway, such as one that ends on a router, is an ordinary address (rank.go).
package discovery
