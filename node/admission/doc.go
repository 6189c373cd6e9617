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
//	somebody guesses codes  after 5 wrong codes pairing is locked for a minute
package admission
