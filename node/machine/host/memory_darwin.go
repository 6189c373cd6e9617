package host

import (
	"os"

	"golang.org/x/sys/unix"
)

func withFileCache(available uint64) (uint64, error) {
	return macAvailable(available, uint64(os.Getpagesize()), unix.SysctlUint32)
}
