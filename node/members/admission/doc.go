// Package admission lets machines and people into a cluster. It runs on the leader.
//
// A newcomer needs a token, or shows a pairing code that a user types on a member (Desk). A member that has lost its Raft log can rejoin
// with its certificate. Every admission is committed to the ledger before a certificate is issued. A caller without a valid token or code
// learns nothing about the cluster and causes no ledger entry.
//
// The package uses neither network nor disk. Other members forward the newcomers' requests to it.
//
// What happens on failures:
//
//	the leader changes      waiting machines poll the new leader; a code that was typed but not yet approved must be typed again
//	a response is lost      the newcomer retries
//	the cluster is full     a new machine is refused before it shows a code or spends a use of its token (MaxMachines)
//	somebody guesses codes  after 5 wrong codes pairing is locked for a minute
//
// # Pairing
//
// A newcomer with a code polls a member (transport/join/pair.go, login.go). The leader keeps the waiting list in memory only. Each request
// is complete, so a new leader can continue at once. The command approve makes two requests: the first sends the code and returns the
// matching newcomer, the second sends the decision. Only then does the leader commit a token for that one newcomer, and send it encrypted.
// docs/internals/security.md describes the cryptography.
package admission
