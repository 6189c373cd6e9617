// Package simulate runs a scenario in virtual time with the real ledger and the real plan, and writes a timeline: machines fail and return,
// leases end, shards move, and repeated work is skipped by its key. It shows how the scheduler decides. It runs no tasks and needs no
// cluster, and the same scenario always gives the same text.
//
// Machines are models. A running machine renews all its leases at each heartbeat, and ends a shard when it has run long enough and the
// window is open. Time advances in ticks. In each tick the clock advances first, then leases are renewed, then shards end, and then the
// leader decides until there is nothing left to decide.
package simulate
