// Package plan makes the decisions of the leader: which shard goes to which node, which leases have ended, which nodes are silent, which
// schedules are due, which jobs are out of time, which shards are split, and which finished jobs are removed. Each function takes the known
// facts and returns commands. None of them waits, fails, logs or reads a clock.
//
// A decision may be wrong, and the rules may change in any release: package fsm checks every command again when it is applied, and refuses
// those that no longer fit. So nothing here is needed for correctness.
//
// Placement has these steps. scan.go iterates over the ready jobs. fair.go selects the job that gets the next slot. member.go finds the
// machines that meet the stage's requirements, resources.go those with capacity, and retry.go those to avoid. balance.go chooses one of
// them by the queue's strategy. Explain uses the same functions to say why a shard does not run.
//
// Memory, Lacks and Timetable hold the state that the leader keeps between calls. They are not replicated, so a new leader rebuilds them.
package plan
