// Package relay reaches the members that accept no incoming connections, because of a firewall or NAT.
//
// Each member keeps a control connection, its line, to each of its contacts, and a voter to every member. If A cannot dial B, A asks on
// B's line for a callback, and B opens a new TCP connection to A. Without such a line, A asks a third member that has one from B, such as
// a voter. That member gets the callback, and copies bytes between the two. Both ways are detours.
//
// Each member reports on the lines to it whose lines it has, and which of those members it cannot dial. A node tests the ports of its
// contacts itself, and believes these reports about all others.
//
// On a detour, A and B make the same TLS handshake as on a direct connection, so a relay can neither read nor change anything. Each dial
// gets TCP connections of its own, so a renewal waits for no transfer. Only gossip's datagrams travel on the lines themselves.
//
// The package knows nothing of what the connections carry, and stores nothing.
//
//   - If a firewall appears, the lines are there already. The first dial waits for headStart, and later ones do not.
//   - If it goes away, the next try to open a line succeeds, and the port counts as open.
//   - If a dial is late because the machines are busy, no detour is tried and no line is replaced. Both would add to the load.
//   - If a relay fails, its connections fail like any others. The next dial takes another relay.
//   - If a member is removed, transport.Trust closes its lines and both halves of its relayed connections.
//   - Older versions refuse lines. They dial and are dialled only directly.
package relay
