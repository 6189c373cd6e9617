//go:build unix

package transfer

import (
	"math"
	"syscall"
)

// openFileLimit returns how many files this process may have open. Go has raised that to the hard limit.
func openFileLimit() uint64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return math.MaxUint64
	}
	return uint64(limit.Cur)
}
