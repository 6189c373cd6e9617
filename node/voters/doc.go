// Package voters decides which machines keep a copy of the ledger and which of them vote, and changes Raft's configuration accordingly while
// this node leads. It also names the voters that are missing while nobody leads.
//
// The decision is a pure function of what the leader sees: 1, 3 or 5 voters, the machines that are online most, never those that a person
// demoted. Each step keeps a majority of the voters answering. All changes go through one loop, so no two are ever half done together.
//
// The package does not know what machines work on, nor how Raft is run (node/consensus).
//
//	a voter falls silent                   after a minute another machine gets its vote
//	a voter goes to sleep                  it gives its vote away before
//	too few voters would answer            nothing is changed, and the error says which machines to wake
//	the leader is removed                  it gives its lead away; the next leader removes it when it is asked again
package voters
