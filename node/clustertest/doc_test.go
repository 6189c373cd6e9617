//go:debug tlsmlkem=0

// Package clustertest runs whole clusters in virtual time: the real node.Core with the real hashicorp/raft over an in-memory network. Only the
// tasks are simulated. Hours pass in seconds, and an oracle checks the rules of docs/internals/rules.md at every step.
package clustertest
