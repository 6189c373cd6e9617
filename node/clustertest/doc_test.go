// Package clustertest runs whole clusters in virtual time: the real node.Core with the real hashicorp/raft over an in-memory network. Only the
// tasks are simulated. Hours pass in seconds, and an oracle checks the rules of docs/internals/laws.md at every step.
//
// A seed fixes the test's random choices and each machine's random numbers (async.Dice). It fixes neither the order of goroutines and maps,
// nor the timers of Raft and memberlist, so a failure may not repeat. A test that fails therefore prints its diary. LANJOBS_TEST_LOG=1 prints
// every line of it at once, also in a test that passes.
package clustertest
