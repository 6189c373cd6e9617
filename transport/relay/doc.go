// Package relay reaches the members that accept no incoming connections, because of a firewall or NAT.
//
// Each member keeps a control connection to each of its contacts, and a voter to every member. The member that has dialled such a
// connection is its owner. If A cannot dial B, A asks for a callback on the control connection from B, and B opens a new TCP connection to
// A. If A has no control connection from B, it asks a third member that has one, such as a voter. That member gets the callback, and copies
// bytes between the two. Both routes are detours.
//
// Each member reports to the owners of its incoming control connections which members it can relay to, and which of those it cannot dial.
// A node tests the ports of its contacts itself, and believes these reports about all others.
//
// On a detour, A and B make the same TLS handshake as on a direct connection, so a relay can neither read nor change anything. Each dial
// gets TCP connections of its own, so a renewal waits for no transfer. Only gossip's datagrams travel on the control connections themselves.
//
// The package knows nothing of what the connections carry, and stores nothing.
//
//   - If a firewall appears, the control connections are there already. The first dial waits for headStart, and later ones do not.
//     On a Linux that has not tracked its connections so far, no call gets in until the member's next sign of life, and dials fail until then.
//   - If it goes away, the next try to open a control connection succeeds, and the port counts as open.
//   - If a dial is late because the machines are busy, no detour is tried and no connection is replaced. Both would add to the load.
//   - If the control connection to a relay fails, the connections through that relay are closed. The next dial takes another relay.
//     In a large cluster that is short of CPU time (transport.Dialer.Crowded) they stay open, because the relay is probably only late.
//     If it is gone, their users find that out by its silence. So do the users of a connection that is older than the control connection.
//   - If no voter can be dialled in a large cluster, a few other members stand in for them.
//   - If a member is removed, transport.Trust closes its control connections and both halves of its relayed connections.
package relay
