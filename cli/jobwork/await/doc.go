// Package await is what a command does while it waits for jobs, and when they have ended: it shows their progress, warns of a job whose
// items nearly all fail, says which file a failed task has lacked, reports failures, prints the table of -o csv, and sets the exit code.
//
// It reads no flag and submits nothing. If the wait ends early, by Ctrl-C or --timeout, the jobs keep running, and the error says so.
package await
