package process

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// folder recognizes its files in two ways. A sandbox may show them under another path, and overlayfs with another device.
type folder struct {
	prefix string
	device uint64
}

func folderAt(dir string) (folder, error) {
	resolved, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return folder{}, err
	}
	var stat unix.Stat_t
	err = unix.Stat(resolved, &stat)
	return folder{prefix: resolved + "/", device: stat.Dev}, err
}

// add adds the files that a process is writing, and reports whether it hides them.
func (w *Writing) add(pid int, in folder) (isHidden bool) {
	proc := "/proc/" + strconv.Itoa(pid)
	descriptors, err := os.ReadDir(proc + "/fd")
	if err != nil {
		return errors.Is(err, fs.ErrPermission)
	}
	for _, d := range descriptors {
		link, err := d.Info() // its mode says how the file was opened
		if err != nil || link.Mode()&0o200 == 0 {
			continue
		}
		path := proc + "/fd/" + d.Name()
		target, err := os.Readlink(path)
		if errors.Is(err, fs.ErrPermission) {
			return true
		}
		if inode, isInside := in.inodeOf(path, target); isInside {
			w.Open = append(w.Open, inode)
			if appends(proc + "/fdinfo/" + d.Name()) {
				w.Appended = append(w.Appended, inode)
			}
		}
	}
	w.addMaps(proc, in)
	return false
}

// appends reports whether a descriptor has O_APPEND.
func appends(infoPath string) bool {
	info, _ := os.ReadFile(infoPath) // empty if it was closed
	_, rest, _ := strings.Cut(string(info), "flags:\t")
	octal, _, _ := strings.Cut(rest, "\n")
	flags, err := strconv.ParseUint(octal, 8, 64)
	return err == nil && flags&unix.O_APPEND != 0
}

// inodeOf returns the inode of a file, and reports whether that may be in the folder. target is its real path.
func (f folder) inodeOf(path, target string) (inode uint64, isInside bool) {
	if strings.HasPrefix(target, f.prefix) {
		var stat unix.Stat_t
		err := unix.Stat(path, &stat)
		return stat.Ino, err == nil
	}
	var stat unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_INO, &stat) // asks no share, which may hang
	return stat.Ino, err == nil && unix.Mkdev(stat.Dev_major, stat.Dev_minor) == f.device
}

// addMaps adds the shared and writable memory maps of a process, which outlive their descriptors.
func (w *Writing) addMaps(proc string, in folder) {
	maps, _ := os.ReadFile(proc + "/maps") // empty if the process has ended
	for line := range strings.Lines(string(maps)) {
		fields, name, isInside := strings.Cut(line, in.prefix)
		if !isInside || !strings.Contains(fields, "w-s ") {
			continue
		}
		path := in.prefix + strings.TrimSuffix(name, "\n")
		if inode, exists := in.inodeOf(path, path); exists {
			w.Mapped = append(w.Mapped, inode)
		}
	}
}

// standsStill reports whether all threads of a process have obeyed SIGSTOP, or have ended. After vfork, a parent stays in state D until its
// child calls exec, so that state counts with mayAwaitExec.
func standsStill(pid int, mayAwaitExec bool) bool {
	for _, path := range threadStatFiles(pid) {
		stat, _ := os.ReadFile(path) // empty if the thread has ended
		_, rest, _ := bytes.CutLast(stat, []byte(")"))
		isIn := func(state string) bool { return bytes.HasPrefix(rest, []byte(" "+state)) }
		mayWrite := isIn("D") && !mayAwaitExec
		if isIn("R") || isIn("S") || mayWrite {
			return false
		}
	}
	return true
}
