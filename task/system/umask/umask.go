// Package umask carries the umask of a typed command to its tasks.
//
// A umask belongs to a whole process, so the guard cannot set it for one of the commands that it starts. The task therefore begins as the
// lanjobs program, which sets the umask and then replaces itself by the command. That also works inside a container.
package umask

import (
	"fmt"
	"io/fs"
)

// Arg follows "lanjobs guard" in the command line that calls Main.
const Arg = "--umask"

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

// Args returns the arguments with which the lanjobs program runs another program under a umask.
func Args(mask fs.FileMode, program string, args []string) []string {
	return append([]string{"lanjobs", "guard", Arg, fmt.Sprintf("%03o", mask), program}, args...)
}
