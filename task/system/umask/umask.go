// Package umask carries the umask of a typed command to its tasks.
//
// Go runs no code of ours between fork and exec, and a helper program would cost many times as much as a short task. So the command inherits
// the umask: its parent takes it for the time of the fork.
package umask

import "io/fs"

// Bits are the permissions that a job's umask can take away: those of the group and of others.
const Bits fs.FileMode = 0o077

// Private returns the umask with which this process has started, if that keeps others from reading new files. Otherwise it returns 0.
func Private() fs.FileMode {
	const othersRead = 0o004
	if own&othersRead == 0 {
		return 0
	}
	return own & Bits
}
