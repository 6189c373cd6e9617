// Package sleepers knows which members sleep, and leaves them alone as long as they can call. A packet can wake a Mac or a Windows PC, which
// then falls asleep again without warning. But "finding each other comes first" (docs/internals/laws.md).
//
// A Table holds what this node knows, and is the gate through which all its calls, dials and datagrams pass. A Messenger keeps the table
// up to date. The package knows nothing of votes, tasks or the ledger, so it also works on a machine without a ledger, and without a
// leader.
//
// # A sleep
//
//  1. The sleeper closes its own gate, tells each member that is awake, and closes its connections.
//  2. Only the Messenger dials it, and whoever wants to wake it (ToWake). While it is sought, gossip also tries its new addresses. In a
//     dark wake it calls back if it is dialled, and otherwise sends only what a person asks for (ByRequest).
//  3. When it is fully awake, it may have missed that others have gone to sleep. So it first broadcasts a search, and then asks the
//     members that are unlikely to sleep. With the first answer it learns who sleeps, and calls all others.
//
// Each machine numbers its own announcements (transport.SleepCount). Members pass the numbers on, and keep the highest. So a member that was
// away learns of a sleep from any other one, and an old announcement never undoes a newer one.
//
// # Who is dialled
//
// A node waits for the call of an absent member only if that member has dialled an address that the node still has, and does not take
// it for asleep, or if a member that is present says so of itself (ways.go). Otherwise it dials twice a minute, and asks for a call back,
// which may supply the proof. As a last resort every sleeper is tried within 15 minutes (tries.go).
//
// # When something fails
//
//	a member misses the announcement     it asks another member when gossip loses the sleeper; the sleeper's answer to a ping says it too
//	a member misses the waking           the woken machine tries again; its gossip and its search count as a call too
//	gossip finds a sleeper again         it is dialled, unless its call or the news of its waking comes first
//	nobody answers the woken machine     after five seconds it dials the sleepers, or two could wait for each other
//	a dark wake brings a new address     a machine that may be woken calls for ten seconds, and then announces its sleep again
//	nobody reports a new firewall        a member that this node cannot dial may be the only one to run into it; the last resort ends the wait
//	a node restarts                      it reads the table from its disk, and dials each sleeper once
//	a member vanishes without a word     if it can call and this node has a leader, it is tried ever more rarely
//	it still keeps a connection alive    it is awake and has not called, so it is dialled twice a minute
package sleepers
