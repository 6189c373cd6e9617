//go:build unix

package umask

import (
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"syscall"
)

// own is read before any goroutine creates a file, because reading a umask means changing it.
var own = func() fs.FileMode {
	mask := syscall.Umask(int(Bits))
	syscall.Umask(mask)
	return fs.FileMode(mask)
}()

// Main takes the arguments after Arg. It adds their umask to its own, and becomes their program. It returns only if that fails.
func Main(mask, program string, args []string) int {
	bits, err := strconv.ParseUint(mask, 8, 9)
	if err == nil {
		syscall.Umask(int(own) | int(bits))
		err = syscall.Exec(program, args, os.Environ())
	}
	fmt.Fprintf(os.Stderr, "lanjobs: cannot start %s: %v\n", program, err)
	return 126
}
