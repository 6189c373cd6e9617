// Package plan decides which shard goes to which node, which shards are split, and which are moved. Each function takes the known facts and
// returns commands. None of them waits, fails, logs or reads a clock. The leader's other decisions are in the packages timeouts, timetable,
// wallclock, wakeplan, rollout and copies.
//
// A decision may be wrong, and the rules may change in any release: package fsm checks every command again when it is applied, and refuses
// those that no longer fit. So nothing here is needed for correctness.
//
// # Who goes next
//
// All ready stages stand in one order (order.go), and Place goes through it once. The first difference decides:
//
//  1. rank: a cleanup with undoes (rank.go), and then the priority.
//  2. running: fewer tasks of the job. A large stage that runs nothing counts as 0. Above 0, only age follows.
//  3. turn: between people, the one whose last start of such work is longest ago (turns.go). It never reorders one person's stages.
//  4. size: a large stage, and among those the one that has run or opened longest ago. It does not count in a lock.
//  5. rest: a job that has had its person's last turn lets their next one go first.
//  6. age: the older job, and then its earlier stage.
//
// Each person offers their first stage that can start, and the turn compares these offers. A lock offers only its front, for the person of that
// job. The stage that is next starts one shard, and takes its new place. If it cannot start, it leaves the order for this call, and if it is
// large, it first holds room on one machine (hold.go). ending.go keeps the room of an ending task from lower ranks.
//
// A start renews the turn of all stages that could have had it. So with M machines and Q shared queues, a colleague passes an offer at most
// 3 × M × (Q + 1) times, and once more for each stage that has kept its turn. With plain jobs it is once. A new leader begins the count anew.
//
// The order is exact for the first 64 idle and the first 512 blocked jobs of a line (lines.go, scan.go). Outlook walks it for --why and Move.
//
// # Words
//
//	room    what a task takes: a slot, CPUs, memory, disk, GPUs, and a vacancy of its queue
//	large   a stage that needs more room than a slot
//	hold    room that the stages further back must leave free
//	line    the stages of one lock, or of one person outside the locks
//	row     the jobs of one index of the ledger, the oldest first; rows feed the lines
//	place   what sorts a line: all of the list above except rank and turn
//	turn    the number of a person's latest start that a stage could have had
//	rival   a waiting job that is ahead of a stage, and wants the same room
//
// # Which machine
//
// The machine is chosen afterwards, and never changes the order. Each shard takes three steps (placer.decide):
//
//  1. Which machines may run it? See the next section.
//  2. When would each finish it? forecast.go adds up waiting, transfer and run time, from package speed and each machine's workload.go.
//  3. Which one takes it? choose.go drops the machines that another outruns, and balance.go chooses among the rest.
//     awaited.go keeps the shard if a preferred machine is about to ask for work. battery.go and frequent.go let laptops come last.
//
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
// # Choices
//
//   - A lock takes no turns of its own, or somebody with a lock for each of ten databases would get ten turns to a colleague's one.
//   - No plan is kept. Each call books waiting shards again, only until the free slots are used, so a wrong estimate never binds a machine.
//   - A machine that has the files of a shard gains only the time of their transfer. If it always came first, eight videos would run on
//     the laptop that has them, beside idle machines.
//   - The last shard on a slow machine is never started a second time, because tasks with side effects rely on one holder per shard.
package plan
