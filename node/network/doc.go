// Package network connects a member with the others: it opens the cluster port, knows where the members are and which of them answer, and keeps
// the keys that they share.
//
// A node that belongs to no cluster has a Network, too. Nothing listens then, and it reaches only itself.
//
// The package knows no jobs and no Raft, and only carries their streams and calls. Config tells it which machines were removed.
//
// What happens on failures:
//
//	the machine sleeps or changes its address  connections are made anew at once, instead of waiting for each to time out
//	a member was removed                       its connections are closed, and the gossip key changes, since it knows the old one
//	a member is refused or refuses             the reason is kept for lanjobs status
package network
