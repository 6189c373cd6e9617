package follow

import (
	"errors"
	"runtime"
	"syscall"
)

// The errors of Windows for a write to a pipe that has no reader. Go does not turn them into EPIPE.
const (
	errorBrokenPipe       = syscall.Errno(109)
	errorNoData           = syscall.Errno(232)
	errorPipeNotConnected = syscall.Errno(233)
)

// IsClosedPipe reports whether err means that the reader of the output has closed its pipe, as head and more do.
func IsClosedPipe(err error) bool {
	errno, isErrno := errors.AsType[syscall.Errno](err)
	if !isErrno || !CannotWrite(err) {
		return false
	}
	isOfWindows := errno == errorBrokenPipe || errno == errorNoData || errno == errorPipeNotConnected
	return errno == syscall.EPIPE || runtime.GOOS == "windows" && isOfWindows
}
