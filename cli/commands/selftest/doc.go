// Package selftest is lanjobs doctor --test. On each machine it sends a file, runs a task, saves a checkpoint, fetches a result and cancels
// a task.
//
// Each machine gets one ordinary job, whose command is the machine's own lanjobs program (cli/commands/intask). Nodes know nothing of the test.
// The machines are tested at the same time and under one time limit. The jobs are deleted afterwards, also after Ctrl-C. If the command
// is killed, they end by themselves and are kept for a minute.
package selftest
