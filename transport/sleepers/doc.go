// Package sleepers knows which members sleep, and leaves them alone. A packet can wake a Mac or a Windows PC, which then falls asleep
// again without warning.
//
// A Table holds what this node knows, and is the gate through which all its calls, dials and datagrams pass. A Messenger keeps the table
// up to date. The package knows nothing of votes, tasks or the ledger, so it also works on a machine without a ledger, and without a
// leader.
//
// # A sleep
//
//  1. The sleeper closes its own gate, tells each member that is awake, and closes its connections.
//  2. Nobody sends to it, except to wake it (ToWake). In a dark wake it sends only what a person asks for (ByRequest).
//  3. When it is fully awake, it may have missed that others have gone to sleep. So it first broadcasts a search, and then asks the
//     members that are unlikely to sleep. With the first answer it learns who sleeps, and calls all others.
//
// Each machine numbers its own announcements (transport.SleepCount). Members pass the numbers on, and keep the highest. So a member that was
// away learns of a sleep from any other one, and an old announcement never undoes a newer one.
//
// # When something fails
//
//	a member misses the announcement     it asks another member when gossip loses the sleeper; the sleeper's answer to a ping says it too
//	a member misses the waking           the woken machine tries again ever more rarely; its gossip and its search count as a call too
//	nobody answers the woken machine     after five seconds it forgets who sleeps and calls everybody, or two could wait for each other
//	a dark wake brings a new address     a machine that may be woken calls for ten seconds, and then announces its sleep again
//	a node restarts                      it reads the table from its disk
//	this node's port is blocked          while no member is awake to relay, it goes on dialling the sleepers, which could not call it
//	a member vanishes without a word     it is tried ever more rarely while this node has a leader; the side without a leader keeps calling
//	a member has an older version        it is dialled during its sleep, and dials others during theirs
package sleepers
