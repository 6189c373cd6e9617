// Package voters chooses which machines keep a copy of the ledger and which of them vote. On the leader it changes Raft's configuration
// accordingly. While there is no leader, it reports the missing voters. It knows nothing of jobs.
//
// A pure function chooses 1, 3 or 5 voters. It prefers the machines that are online most, and skips those that a user has demoted. One
// goroutine makes the changes one at a time, and each change leaves a majority of the voters reachable.
//
// On failures:
//
//   - If a voter is unreachable for a minute, another machine gets its vote.
//   - If a voter announces a sleep, it gives up its vote first.
//   - If a removal would leave too few reachable voters, it fails, and the error names the machines to wake.
//   - If the leader is to be removed, it transfers leadership. The next leader removes it when the request is retried.
package voters
