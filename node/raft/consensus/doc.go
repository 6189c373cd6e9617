// Package consensus runs hashicorp/raft for a node. It does not know what a leader decides, or who should vote (node/raft/voters).
//
//   - Replica wraps the Raft instance and reports the leader and the voters.
//   - Ledger applies committed entries to the cluster's state.
//   - boundedLog keeps the log and its cache within a number of bytes.
//   - Terms calls a function for each term in which this node is the leader.
//   - Transfer hands leadership to a voter that has the whole log.
//   - Digests compares the members' ledgers.
//
// This package and raftnet.Transport work around several faults of the library. The tests reproduce each fault in virtual time.
//
// On failures:
//
//   - If the leader's process ends, a majority that sees its port closed elects another at once. If its machine vanishes or freezes, the
//     election follows the heartbeat timeout, which is longer in a cluster that rests (raftnet/rest.go).
//   - If the leader cannot commit anything, it logs an error that asks for a restart.
//   - If an entry was written by a newer version, the ledger stops applying entries and reports why.
//   - If the disk hangs, the node stops acting as the leader, unless it is the only voter.
//   - If a leadership transfer fails, the node stops anyway, and the others hold an election.
//
// # Faults of the library, and their protection
//
// The numbers are those of hashicorp/raft's bug reports.
//
//   - A heartbeat raises the term while the leader loop runs, and logs diverge (#695). The heartbeat fast path is disabled, and the leader
//     lease is at least twice the slowest fsync measured at start.
//   - A leadership transfer to a peer that drops packets blocks a later term (#696). There is one transfer per term, to a voter that has
//     the whole log and has just answered a ping.
//   - Snapshots are installed in an endless loop (#697). The transport confirms what a node has applied, so Raft never looks for it
//     in a shortened log (transport/raftnet/applied.go).
//   - Uncommitted entries stay beneath an installed snapshot, and reach followers if the node leads again. The transport discards them
//     (transport/raftnet/snapshot.go).
//   - If a write fails after conflicting entries were deleted, the last index stays wrong, and the follower never catches up. The transport
//     repeats both steps until they succeed (transport/raftnet/safelog.go).
//   - A follower commits up to the end of its log, even outdated entries that a request has not reached. The transport limits the commit
//     index to the end of the request (transport/raftnet/matching.go).
//   - A future never completes (#498). Every wait has a deadline.
//   - Streams do not name their destination. TLS identifies the peer, and a prologue names cluster, generation, sender and receiver.
//   - Votes are remembered by address. The server address is the node id.
//   - A node with a wiped log votes for any candidate. Ids and a high-water mark beside the log detect the loss. A node with an empty log
//     does not vote, and rejoins under a new id (node/members/joining/rejoin.go).
//   - A copied data folder votes twice. The folder records its machine and path (transport/identity/copies.go). To detect cloned machines,
//     a node asks the others before it starts Raft whether a holder of its key is running. If two copies meet later, the one that started
//     later stops (node/members/clones).
//   - A voter with a restored log overwrites or mixes committed entries. Members compare their histories (node/raft/histories).
//   - The leader promotes a machine and dies before the third voter knows it. That voter ignores the new one, so two of three cannot elect
//     a leader. While no leader is known, a vote request from a non-voter is therefore judged by term and log alone.
//   - The leader fails while only the demoted machine has the entry of a demotion. That machine does not stand, and refuses the voters for
//     their shorter logs. If a majority grants its pre-vote, it therefore stands, and leads until the entry is committed.
//   - A new voter acknowledges its promotion before its vote counts. Raft forgets the acknowledgement, and the change may never commit. A
//     slow change is therefore followed by another entry (waitChange).
//   - VerifyLeader can succeed on a replaced leader. Only a committed entry grants, renews or refuses a lease. VerifyLeader serves only
//     lanjobs recover, where such an error refuses the recovery.
//
// # Digests and snapshots
//
// Members compare the digests of their ledgers every 5 minutes while the cluster is active (digest.go), and the majority of all copies decides
// which one is wrong (verdicts.go). No copy is replaced without a user, because two members may have got theirs from one damaged leader.
//
// A node that stops in order takes a snapshot, so that its next start only checks the keys of the log and replays next to nothing.
package consensus
