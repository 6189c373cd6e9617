// Package memnet simulates a network inside one process, for tests that use testing/synctest. It provides streams, datagrams and calls
// between hosts, and injects the faults of a LAN whose machines sleep.
//
// The package opens no real sockets and waits only on channels and timers, so synctest's virtual time can advance. It uses package time
// directly, because the deadlines of a net.Conn refer to that clock.
//
// A datagram to an IPv4 address that ends in .255 is a broadcast in that /24.
//
// Tests can inject these faults:
//
//	Cut, CutOneWay, Isolate   Packets are dropped. Streams deliver their data after the link heals, as TCP does, and dials wait
//	                          until then. Datagrams are lost. A call is lost if its caller gives up first.
//	Freeze                    The process stops while its kernel runs. Dials to it succeed, and incoming data waits until Thaw.
//	                          The host sends nothing, although its goroutines keep running.
//	BlackHole                 The machine disappears. Its open connections hang, and are reset at the first write after Restore.
//	Delay                     Data arrives later, but in order.
//	Slow                      The streams and calls of a host share a narrow link, and lost packets delay them.
//	DropLargePackets          Large datagrams are lost, and a stream stands still at its first large packet.
//	Work                      The CPU of a host is busy, and what is sent to the host waits.
//	Kill                      The process dies. Its listeners close, and its peers see their connections reset.
//	Move                      The machine gets another address. Its open connections hang without an error.
//	SetFirewall, AddRouter,   Dials and datagrams pass in one direction, and only answers in the other. Open streams live on.
//	AddNAT
//	DropBroadcasts            A broadcast reaches only its sender.
package memnet
