// Package ready provides the indexes and timers with which the ledger finds runnable shards and jobs without scanning all of them. They store
// only numbers. The ledger keeps them up to date, and rebuilds them after reading a snapshot.
package ready
