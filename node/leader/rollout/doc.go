// Package rollout decides the order of a cluster's upgrade: how far each machine is, and whose turn is next. It takes the ledger and a
// machine's report, and returns a command and an answer. It knows no files and no processes.
//
// One machine restarts at a time, and the leader goes last. If the new program fails on a machine, the upgrade stops.
//
// Package upgrade does the work on each machine. Its tests run both packages together on simulated machines.
package rollout
