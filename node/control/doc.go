// Package control calls the leader of the cluster, whichever member that is. The worker, the API and the join and login handlers use it.
//
// A member that runs Raft knows the leader. Others ask all members for it, and remember it until it does not answer as one.
//
// What happens on failures:
//
//	another machine takes over      calls to the old leader end at once, as it may never answer
//	nobody leads                    task.ErrNoLeader: the caller tries again
//	this node was removed           the refusal of the member that says so
package control
