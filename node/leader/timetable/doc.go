// Package timetable decides which scheduled runs are due. It takes the ledger and the cluster's time, and returns commands. It reads no clock,
// and does not know where the runs will be placed.
//
// A schedule is a record in the ledger, created by submitting a job file with the key schedule. The leader computes the due runs from the
// last recorded run, so an election loses none. fsm.FireSchedule names the planned time, and Apply refuses a time that has already fired or
// is not later than the last one.
//
//   - With "missed: all", missed runs are started one after another (catchup.go). If they all reached the ledger at once, the overlap rule
//     would skip all but the first.
//   - A broadcast run stops waiting for absent machines when the next run is due (fsm/runs.go). It ends as partial, and the next run
//     includes those machines. Otherwise one sleeping laptop would block the backup of all machines.
//   - A machine that vanishes without a word counts as absent only after a minute, and after its lease has ended. A run that is due before
//     that follows the overlap rule. A shorter limit would take a restart or a gap in the Wi-Fi for an absence.
package timetable
