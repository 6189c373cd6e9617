// Package upgrade replaces the program of a node, and brings the old one back if the new one does not work. It knows neither the ledger nor
// the other machines: the leader says whose turn it is (node/leader/rollout).
//
//	Folder     the programs in the data folder, and the record of which one runs
//	Upgrader   runs in the node: fetches and checks the wanted program, asks for a turn, and judges its own trial
//	Shim       runs in the installed program: starts the node as its child, and ends a trial that crashes or hangs
//
// A program is on trial from the node's turn until it has been healthy for long enough. Meanwhile the node registers with the level of the
// old program, so the cluster stores nothing that the old program could not read.
//
// # When something fails
//
//	power cut before the record names the trial    the old program starts, fetches again and asks for its turn again
//	power cut during the trial                     the trial begins again; after the third cut the old program returns
//	power cut after the record names the outcome   the outcome is reported after the next start
//	the new program crashes, exits or hangs        the shim starts the old one, which reports why
//	the new program does not reach the cluster     it gives up by itself
//	the upgrade is cancelled or replaced           a program on trial gives up by itself
//	a kept program crashes                         the shim exits too, and the service manager starts it again
//	a stored program or the record is damaged      the installed program runs, and is upgraded again
//
// # Decisions
//
//   - The shim stays as the parent instead of replacing itself. A broken program cannot undo itself, Windows cannot replace a process,
//     and service managers and macOS's permissions go on seeing the program that was installed.
//   - A shim may be years older than its node. So the record, the variable LANJOBS_LAUNCHER, the closed standard input and the exit code
//     ExitSwitch never change their meaning, and a new field of the record must bear being dropped.
//   - Only one process writes the record at a time: the shim while no node runs, and otherwise the node.
package upgrade
