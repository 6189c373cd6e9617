// Package plan is the scheduler: it decides which shard (the user's task) goes to which node, which shards are split, and which are moved.
// Each entry point takes a View and returns commands. None of them waits, fails, logs or reads a clock. The package is not pure: Memory, Lacks
// and OtherLoad are state that the leader keeps between calls. That state is not replicated, so a new leader rebuilds it. The leader's other
// decisions are in the packages timeouts, timetable, wallclock, wakeplan, rollout and copies.
//
// A decision may be wrong, and the rules may change in any release: package fsm checks every command again when it is applied, and refuses
// those that no longer fit. So nothing here is needed for correctness.
//
// # Why one job starts before another
//
// The order is decided in order.go: sortKey.compare orders the stages of one person, and placer.goesBefore compares those of two people.
// The first difference decides:
//
//  1. rank: a cleanup with undoes (rank.go), and then the higher priority (placer.walk in scan.go).
//  2. running: fewer tasks of the job. A large stage that runs nothing counts as 0. Above 0, only age follows.
//  3. turn: between people, the one whose last start of such work is longest ago (turns.go). It never reorders one person's stages.
//  4. size: a large stage, and among those the one that has run or opened longest ago. Size does not count in a lock.
//  5. just served: a job that has had its person's last turn lets their next job go first.
//  6. age: the older job, and then its earlier stage.
//
// The algorithm is a k-way merge of priority queues with a bounded lookahead, plus reservations with backfilling. For each rank, from the
// highest down, every person and every lock has a priority queue of ready stages (personqueue.go). order.next compares their heads: each
// person's first stage that can start. The front of a lock competes for the person of that job. order.run grants one shard to the winner, which
// then competes again with a new sort key. A stage that cannot start is dequeued for this call. If it is large, it first reserves capacity on one
// machine, where later stages may start only what does not delay it (reservation.go). ending.go withholds the capacity of an ending task from
// lower ranks.
//
//	Place -> placer.scan -> placer.walk (each priority) -> order.run -> order.next (which stage) -> placer.grantOne -> placer.decide (which machine)
//
// A start renews the turn of all stages that could have had it. So with M machines and Q shared queues, a colleague passes a person's head at
// most 3 × M × (Q + 1) times, and once more for each stage that has kept its turn. With plain jobs it is once. A new leader begins the count anew.
//
// The order is exact for the first 64 idle and the first 512 blocked jobs of a priority queue (maxLookahead, maxHead). Outlook does a dry run of
// the same order for --why, as does Move. rivals.go lists the waiting jobs that are ahead of a stage.
//
// # Words
//
//	capacity   what a task takes: a slot, CPUs, memory, disk, GPUs, and a vacancy of its queue
//	large      a stage that needs more than a slot
//	lock       a queue that runs one task at a time, in the cluster or on each machine
//	turn       the sequence number of a person's latest start that a stage could have had
//	booked     taken by a lease
//	reserved   kept free for a large stage that cannot start yet
//	withheld   freed by the next entry, but kept for the next call of Place
//	deferred   a shard that leaves a slot free, because a busy machine would finish it sooner
//
// # Which machine
//
// The machine is chosen afterwards, and never changes the order. Each shard takes three steps (placer.decide):
//
//  1. Which machines may run it? machineset.go filters them; see the next section.
//  2. When would each finish it? forecast.go adds up waiting, transfer and run time, from package speed and each machine's workload.go.
//  3. Which one takes it? choose.go drops the machines that another outruns, and balance.go chooses among the rest.
//     preferred.go keeps the shard if a preferred machine is about to ask for work. battery.go and frequent.go let laptops come last.
//
// prefetch.go gives full machines extra leases for very short shards. share.go keeps one schedule from filling a machine.
// Learn turns measurements into estimates, Move takes shards back from slow machines, and TimeEstimator says how long a stage still takes.
//
// # Why a machine gets no shard
//
// Explain answers this question with the code of Place. It asks, in this order:
//
//	View.judgeStage     Is the machine available, and does it have what the job file requires?
//	View.trackRecord    Has the machine refused this stage, or failed in it? This one record says why it gets no shard, and until when.
//	placer.judgeShard   Is there capacity (resources.go, limits.go, gpus.go), and has this shard failed there (retry.go)? Is another machine better?
//
// View.trackRecord makes the record from what is stored: Stage.Setups and Stage.Failures in the ledger, and Lacks in the leader's memory.
// View.NoteReport fills Lacks when it decides that a failure is the machine's (blame.go), and when a machine refuses a shard (refusals.go).
// A refusal also excludes the machine from the other stages that already wait for the same thing. A newer stage still tries that machine if
// it has no other, and so does an ad hoc command that the machine has not refused itself.
//
// # Choices
//
//   - A lock takes no turns of its own, or somebody with a lock for each of ten databases would get ten turns to a colleague's one.
//   - No plan is kept. Each call forecasts the waiting shards again, only until the free slots are used, so a wrong estimate never binds a machine.
//   - A machine that has the files of a shard gains only the time of their transfer. If it always came first, eight videos would run on
//     the laptop that has them, beside idle machines.
//   - The last shard on a slow machine is never started a second time, because tasks with side effects rely on one holder per shard.
package plan
