// Package plan decides which shard goes to which node, which shards are split, and which are moved. Each function takes the known facts and
// returns commands. None of them waits, fails, logs or reads a clock. The leader's other decisions are in the packages timeouts, timetable,
// wallclock, wakeplan, rollout and copies.
//
// A decision may be wrong, and the rules may change in any release: package fsm checks every command again when it is applied, and refuses
// those that no longer fit. So nothing here is needed for correctness.
//
// Place begins with the cleanups (rank.go), and then goes through the ready jobs by priority (scan.go). round.go gives a shard to each job
// that runs nothing, one person after the other, and fair.go shares the rest. ending.go keeps the room of an ending task from lower
// priorities. Each shard takes three steps (placer.decide):
//
//  1. Which machines may run it? See the next section.
//  2. When would each finish it? forecast.go adds up waiting, transfer and run time, from package speed and each machine's workload.go.
//  3. Which one takes it? choose.go drops the machines that another outruns, and balance.go chooses among the rest.
//     awaited.go keeps the shard if a preferred machine is about to ask for work. battery.go and frequent.go let laptops come last.
//
// line.go and keep.go keep room for large stages, which would otherwise starve. lineturns.go and contest.go let people take turns at it.
// ahead.go gives full machines a supply of very short shards. share.go keeps one schedule from filling a machine.
// Learn turns measurements into estimates, and Move takes shards back from slow machines.
//
// Memory, Lacks and OtherLoad are the state that the leader keeps between calls. They are not replicated, so a new leader rebuilds them.
//
// # Why a machine gets no shard
//
// Explain answers this question with the code of Place. It asks, in this order:
//
//	View.judgeStage     Is the machine available, and does it have what the job file requires?
//	View.standing       Has the machine refused this stage, or failed in it? This one record says why it gets no shard, and until when.
//	placer.judgeShard   Is there room (resources.go, allcores.go, cards.go), and has this shard failed there (retry.go)? Is another machine better?
//
// View.standing makes the record from what is stored: Stage.Setups and Stage.Failures in the ledger, and Lacks in the leader's memory.
// View.NoteReport fills Lacks when it decides that a failure is the machine's (blame.go), and when a machine refuses a shard (refusals.go).
// A refusal also excludes the machine from the other stages that already wait for the same thing. A newer stage still tries that machine if
// it has no other, and so does a typed command that the machine has not refused itself.
//
// # Where the order is wrong
//
// A GPU task may start on another machine than the one that has kept room for it, and room may be kept for a stage whose queue has no place
// for it. Then a task starts out of turn, or a GPU stays free until another task ends. TestBusyWeeksRunTheRightJobNext in package leader finds
// one or two such faults in about one week of 400, for example with the seeds 4000360, 4000510 and 4000518.
//
// # Choices
//
//   - Jobs of equal priority share the machines according to their number of active shards.
//   - No plan is kept. Each call books waiting shards again, only until the free slots are used, so a wrong estimate never binds a machine.
//   - A machine that has the files of a shard gains only the time of their transfer. If it always came first, eight videos would run on
//     the laptop that has them, beside idle machines.
//   - The last shard on a slow machine is never started a second time, because tasks with side effects rely on one holder per shard.
package plan
