package process

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

func descriptorOf(pid, fd int) string {
	return "/proc/" + strconv.Itoa(pid) + "/fd/" + strconv.Itoa(fd)
}

// pipesOf returns the pipes that a process has open, and reports whether it hides its files.
func pipesOf(pid int) (ends []pipeEnd, isHidden bool) {
	for fd := range maxDescriptors {
		path := descriptorOf(pid, fd)
		link, err := os.Lstat(path) // its mode says how the file was opened
		if errors.Is(err, fs.ErrPermission) {
			return nil, true
		}
		if err != nil {
			continue
		}
		var stat unix.Statx_t
		err = unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE|unix.STATX_INO, &stat) // asks no share, which may hang
		if err != nil || stat.Mode&unix.S_IFMT != unix.S_IFIFO {
			continue
		}
		target, _ := os.Readlink(path) // pipe:[NUMBER] for one without a name
		ends = append(ends, pipeEnd{pid: pid, fd: fd, id: pipeID(stat.Ino), isNamed: filepath.IsAbs(target), writes: link.Mode()&0o200 != 0})
	}
	return ends, false
}

// writesFile reports whether a process has a regular file open for writing. The standard streams may be the log of a server, so only
// standard output counts among them, and only if it has just changed.
func writesFile(p Info) bool {
	const recentSeconds = 5
	var now unix.Timeval
	_ = unix.Gettimeofday(&now) // fails only for an invalid address
	for fd := range maxDescriptors {
		path := descriptorOf(p.PID, fd)
		link, err := os.Lstat(path)
		if err != nil || link.Mode()&0o200 == 0 {
			continue
		}
		var stat unix.Statx_t
		err = unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE|unix.STATX_NLINK|unix.STATX_MTIME, &stat)
		isFile := err == nil && stat.Mode&unix.S_IFMT == unix.S_IFREG && stat.Nlink > 0 // shared memory has no name
		isGrowingOutput := fd == unix.Stdout && int64(now.Sec)-stat.Mtime.Sec <= recentSeconds
		if isFile && (fd > unix.Stderr || isGrowingOutput) {
			return true
		}
	}
	return false
}

// isInBackground reports whether a shell seems to have started a process with &. POSIX lets such a process ignore SIGQUIT.
func isInBackground(pid int) bool { return ignores(pid, unix.SIGQUIT) }

// isWorking reports whether a thread of a process wants to run, or waits for a disk.
func isWorking(pid int) bool {
	for _, path := range threadStatFiles(pid) {
		stat, _ := os.ReadFile(path) // empty if the thread has ended
		_, state, _ := bytes.CutLast(stat, []byte(")"))
		if bytes.HasPrefix(state, []byte(" R")) || bytes.HasPrefix(state, []byte(" D")) {
			return true
		}
	}
	return false
}

func hasClosedInput(pid int) bool {
	_, err := os.Lstat(descriptorOf(pid, 0))
	return errors.Is(err, fs.ErrNotExist)
}

// holdsData reports whether there is something to read in a pipe.
func holdsData(end pipeEnd) bool {
	fd, err := unix.Open(descriptorOf(end.pid, end.fd), unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC|unix.O_NOCTTY, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	unread, _ := unix.IoctlGetInt(fd, unix.TIOCINQ) // 0 after an error
	return unread > 0
}
