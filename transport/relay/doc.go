// Package relay reaches the members that accept no incoming connections, because of a firewall or NAT.
//
// Each member keeps a control connection, its line, to every member that it can dial. If A cannot dial B, A asks on B's line for a
// callback, and B opens a new TCP connection to A. If B cannot dial A either, A asks a third member that has a line from B. That member
// gets the callback, and copies bytes between the two. Both ways are detours.
//
// On a detour, A and B make the same TLS handshake as on a direct connection, so a relay can neither read nor change anything. Each dial
// gets TCP connections of its own, so a renewal waits for no transfer. Only gossip's datagrams travel on the lines themselves.
//
// The package knows nothing of what the connections carry, and stores nothing.
//
//   - If a firewall appears, the lines are there already. The first dial waits for headStart, and later ones do not.
//   - If it goes away, the next try to open a line succeeds, and the port counts as open.
//   - If a relay fails, its connections fail like any others. The next dial takes another relay.
//   - If a member is removed, transport.Trust closes its lines and both halves of its relayed connections.
//   - Older versions refuse lines. They dial and are dialled only directly.
package relay
