package workspace

import (
	"io"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// This file tells from access times whether a task has read a file.

// showsReads reports whether a read in the directory changes a file's access time. It tries a copy, as cat and cp make it, because a file
// system that clones the blocks may not count that as a read.
func (w *Workspace) showsReads() bool {
	from, err := os.CreateTemp(w.Dir, ".lanjobs-")
	if err != nil {
		return false
	}
	defer discard(from)
	to, err := os.CreateTemp(w.Dir, ".lanjobs-")
	if err != nil {
		return false
	}
	defer discard(to)
	const blockSize = 4096
	if _, err := from.WriteAt(make([]byte, blockSize), 0); err != nil {
		return false
	}
	before := backdateAccess(from.Name())
	if _, err := io.Copy(to, from); err != nil {
		return false
	}
	info, err := from.Stat()
	return err == nil && before != 0 && accessTime(info) != before
}

func discard(probe *os.File) {
	_ = probe.Close()
	_ = os.Remove(probe.Name())
}

// hideReads keeps the node's own reads of a file from changing its access time. After an error, they count as reads of the task.
func hideReads(file *os.File) {
	conn, err := file.SyscallConn()
	if err != nil {
		return
	}
	_ = conn.Control(func(fd uintptr) {
		_, _ = unix.FcntlInt(fd, unix.F_SETFL, unix.O_NONBLOCK|unix.O_NOATIME)
	})
}

func accessTime(info fs.FileInfo) int64 { return info.Sys().(*syscall.Stat_t).Atim.Nano() }

// hasOtherName reports whether a file was renamed or has got a hard link. hasName says whether it still has its first name.
func hasOtherName(info fs.FileInfo, hasName bool) bool {
	names := info.Sys().(*syscall.Stat_t).Nlink
	return names > 1 || names == 1 && !hasName
}
