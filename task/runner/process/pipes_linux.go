package process

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

func descriptorsOf(pid int) string { return "/proc/" + strconv.Itoa(pid) + "/fd/" }

// hasPipeAsInput reports whether the standard input of a process is a pipe without a name.
func hasPipeAsInput(pid int) bool {
	target, _ := os.Readlink(descriptorsOf(pid) + "0") // empty if the process has ended, or hides its files
	return strings.HasPrefix(target, "pipe:")
}

// maxDescriptors limits the search for a named pipe. Shells and filters open theirs early.
const maxDescriptors = 16

// readsNamedPipe reports whether a process has a named pipe open only for reading.
func readsNamedPipe(pid int) bool {
	for fd := range maxDescriptors {
		path := descriptorsOf(pid) + strconv.Itoa(fd)
		link, err := os.Lstat(path) // its mode says how the file was opened
		if err != nil || link.Mode().Perm()&0o600 != fs.FileMode(0o400) {
			continue
		}
		target, _ := os.Readlink(path)
		if strings.HasPrefix(target, "/") && isPipe(path) {
			return true
		}
	}
	return false
}

// isPipe asks no file server, because a share may hang.
func isPipe(path string) bool {
	var stat unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE, &stat)
	return err == nil && stat.Mode&unix.S_IFMT == unix.S_IFIFO
}

// isWritingItsEnd reports whether a process has closed its standard input, and has not come to rest since. A filter such as zstd closes its
// input before its output.
func isWritingItsEnd(pid int) bool {
	_, err := os.Lstat(descriptorsOf(pid) + "0")
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat") // empty if the process has ended
	state := string(stat[bytes.LastIndexByte(stat, ')')+1:])
	isBusy := strings.HasPrefix(state, " R") || strings.HasPrefix(state, " D")
	return isBusy && errors.Is(err, fs.ErrNotExist)
}
