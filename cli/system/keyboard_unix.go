//go:build unix

package system

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// HasTyped reports whether a read of a terminal would return at once. It takes nothing from the terminal.
func HasTyped(terminal *os.File) bool {
	fd := int(terminal.Fd())
	var readable unix.FdSet
	readable.Set(fd)
	n, err := unix.Select(fd+1, &readable, nil, nil, &unix.Timeval{}) // on macOS, poll does not support devices
	if errors.Is(err, unix.EINTR) {
		return false
	}
	return n > 0 || err != nil // the read reports the error
}
