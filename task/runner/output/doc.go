// Package output stores what tasks print: a Writer writes it, a Folder returns it, and RemoveOldest removes the oldest. Folder.Next and
// Folder.Store keep a copy on another machine, in the same format.
//
// It defines the format of the log files. It does not know attempts or guards. If the disk is full or hangs, output is lost. The log then says
// how much, if it can, and no task has to wait. A task waits only for a reader that needs all of its output (Pace).
//
// A machine cannot refuse copies. They take about 1 GiB at most, and a refusal would protect no secret: every member can read all output.
package output
