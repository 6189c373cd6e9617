// Package raft has no code. Its packages keep the ledger the same on several machines.
//
//	consensus   runs hashicorp/raft, applies its entries to the ledger (package fsm), and tells the node when a term begins and ends
//	raftstore   keeps the log, the vote and the snapshots of consensus on disk, and notices loss and damage
//	histories   notices when a restored data folder has given the cluster two histories
//	voters      runs on the leader, and tells consensus which machines keep a log and which of them vote
//	recovery    writes the files of raftstore while the node is stopped: from a backup, or after a lost majority
//	boltfile    opens bbolt files that may be damaged
//
// They do not know what an entry means. Package leader decides what to propose, and transport/raftnet carries Raft's messages.
package raft
