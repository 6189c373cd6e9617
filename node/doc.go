// Package node assembles a node of a cluster from its parts and runs it.
//
//	Node      what commands start; it builds a machine, and builds it anew when the node becomes a member or its cluster was recovered
//	machine   a node from one start to its stop: a Core with real storage, network and runner
//	Core      ledger, Raft, leader and worker; the same in tests with virtual time
//
// The parts are packages of their own and do not know this one. This package connects them, answers calls and API requests, and handles
// clones of the node and newer generations of its cluster.
//
// What happens on failures:
//
//	the process is killed    the guard keeps its tasks until their deadlines, and the next start takes them over
//	it is told to stop       leadership is handed over; work is given back
//	its log is damaged       it does not vote under its id any more: it comes back as a new member, and says so
//	its disk hangs or fails  it gives up its lead at once, takes no work and renews no lease, until the disk works again
//	node.db is damaged       it is begun anew; only unsent reports are lost
//	its cluster was recovered while it was away: it goes over to the later history (history.go)
//	it was removed           it stops its tasks and its Raft, and its status says what to type
//	its folder was copied    the copy is refused before it takes part; of copies that meet later, the later one stops
package node
