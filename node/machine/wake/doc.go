// Package wake wakes machines for their work, and tells a woken machine when it may sleep again. The decisions are pure and live in
// node/leader/wakeplan. This package carries them out. It knows no hardware: that is behind Machine.
//
// A Sleeper runs on each machine with --wake auto. Every few seconds it tells the leader how the machine can be woken, and learns the next
// runs that need it. The alarm is always set, so a sleep needs no warning. The ledger keeps the report while the machine sleeps.
//
// A Caller runs on every member. As the leader it has packets sent to the machines that work needs, and counts the tries in the ledger.
// Without a leader it calls the voters, if a change, a run or one of its own tasks needs them.
//
// A run needs a leader, and the machine that goes away last has the only vote. So a voter sets its alarm for every run. If it cannot wake
// itself, it first wakes a machine that can, and gives it the vote (Caller.WakeHeir).
//
// On failures:
//
//   - If no leader answers, a Sleeper plans from its own copy of the ledger, or else follows the runs that it last heard of.
//   - If a machine does not answer three tries, the leader wakes another one, and tries the first once an hour.
//   - If the own clock is wrong, the alarm and the runs follow the cluster's time as it was before the sleep (offset.go).
package wake
