// Package join lets machines into a cluster and people log in to one, before they have a certificate.
//
// It implements the client and the HTTP handler of three unauthenticated requests: join with a token, login with a token, and pairing with a
// typed code. The handlers only parse requests, and package admission decides them. A token's secret is sent only to the cluster that created
// the token. The joining machine never sends its pairing code (see package pake).
//
//   - While the cluster has no leader, the request is repeated for half a minute.
//   - A lost answer is harmless: the same key may join or log in again.
//   - Every error is a *task.Problem that says what to do next.
package join
