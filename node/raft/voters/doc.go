// Package voters chooses which machines keep a copy of the ledger and which of them vote. On the leader it changes Raft's configuration
// accordingly. While there is no leader, it reports the missing voters. Of jobs it knows only whether any shard runs.
//
// A pure function chooses 1, 3 or 5 voters. It prefers the machines that are online most, and skips those that a user has demoted. One
// goroutine makes the changes one at a time, and each change leaves a majority of the voters reachable.
//
// On failures:
//
//   - If a voter is unreachable for a minute, another machine gets its vote.
//   - If a voter lags for a minute, a stand-by that is up to date gets its vote. A machine that lags is never promoted, and is no successor.
//   - If a voter accepts no incoming connections for a minute, it loses its vote. Such a machine is never promoted.
//   - If a voter runs a version that is too old for the leader, it loses its vote, and keeps the log.
//   - If a voter announces a sleep, it gives up its vote first.
//   - If a voter is frozen, it loses its vote, provided that another machine can vote. A frozen machine is promoted only as the last
//     possible successor, and only if it runs again (frozen.go).
//   - If a removal would leave too few reachable voters, it fails, and the error names the machines to wake.
//   - If the leader is to be removed, it transfers leadership. The next leader removes it when the request is retried.
//
// # Who votes
//
// The user's `node promote` and `node demote` count first, then how much of the last two weeks a machine was online (fsm.Node.Presence).
// Laptops come last (choose.go). A voter is replaced only by a clearly better machine, which is promoted before the voter is demoted. If
// only one or two machines are awake, the one that is online most is the only voter. Demoted machines keep the log, and can vote again
// a minute after their return (voteGrace). A single vote returns from a laptop to a machine that is online about as much, and does not wait
// that minute after an announced stop (home.go).
//
// A machine that stops gives its vote away as before a sleep. A restart keeps the vote, because an upgrade should not leave a single
// voter. node/departure.go tells the two apart.
//
// `node promote --only` overrides all this: one machine holds the only vote, and keeps it when it stops, sleeps, is drained or is frozen
// (only.go). Only its removal moves the vote, and ends the user's choice first.
//
// If the only voter vanishes, changes such as a submit wait until it has been away for 10 s, and fail at once from then on (OnlyVoterOff in
// node/api/view). A shorter wait would make scripts fail whenever that node restarts.
//
// # Who leads
//
// A leader that is clearly the fastest voter passes the lead to one that is as dependable (relief.go). It waits for a stable and idle
// cluster, tries at most once a day, and changes no votes (reliever.go).
//
// A leader that has been unable to dial a voter for 30 s passes the lead to a voter that dials all others and is about as dependable
// (hub.go). The new leader sees no cut, so the lead stays there however often that link comes and goes. A leader that travels, and works
// through a VPN, passes the lead to a voter at home. It counts as a laptop meanwhile.
//
// # Membership changes
//
// A machine is removed from Raft first and from the ledger second (node/leader/members.go), because a missing machine that still counts as
// a voter could stop the cluster. If the leader fails between the two steps, the next leader adds the machine to Raft again, and the
// command can be repeated.
//
// The steps (manager.go) have the order of raft-autopilot. That library is not used, because it promotes every stable stand-by and removes
// machines that gossip reports as failed, which is wrong for machines that sleep.
package voters
