package container

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task/folders/replaced"
)

// This file keeps the files that a task in a writable container has moved out of a folder of the user, and into an unmounted one.

const (
	// maxListed limits the entries that are listed in each folder of the user, because every task waits for the listing.
	maxListed = 5000
	// fileClockLag is how far the date of a new file may be behind the clock, because the kernel takes it from its last tick.
	fileClockLag = 20 * time.Millisecond
)

// originals lists the files in the folders of the user before the command starts.
type originals struct {
	began     time.Time
	bySize    map[int64][]original
	truncated string // a folder that has more entries than were listed, or ""
}

type original struct {
	fs.FileInfo
	folder, path string
}

// listOriginals lists up to limit entries of each writable folder, breadth first.
func listOriginals(folders []string, limit int, now time.Time) *originals {
	o := &originals{began: now.Add(-fileClockLag), bySize: map[int64][]original{}}
	for _, folder := range folders {
		if isWritable(folder) && !o.list(folder, limit) && o.truncated == "" {
			o.truncated = folder
		}
	}
	return o
}

func (o *originals) list(folder string, room int) (isComplete bool) {
	for queue := []string{folder}; len(queue) > 0 && room >= 0; queue = queue[1:] {
		dir, err := os.OpenFile(queue[0], os.O_RDONLY|unix.O_DIRECTORY, 0)
		if err != nil {
			continue // the command cannot list it either
		}
		entries, _ := dir.Readdir(room + 1)
		_ = dir.Close()
		room -= len(entries)
		for _, info := range entries {
			path := filepath.Join(queue[0], info.Name())
			if info.Mode().IsRegular() {
				o.bySize[info.Size()] = append(o.bySize[info.Size()], original{info, folder, path})
			} else if info.IsDir() && info.Name() != replaced.DirName {
				queue = append(queue, path)
			}
		}
	}
	return room >= 0
}

// sourceOf returns the folder of the user from which a file was moved, or "". mv keeps the date to the second, and cp with rm keeps the name.
func (o *originals) sourceOf(f leftFile) string {
	for _, old := range o.bySize[f.Size()] {
		isAlike := old.ModTime().Unix() == f.ModTime().Unix() || old.Name() == f.Name()
		if isAlike && old.isGone() {
			return old.folder
		}
	}
	isCache := strings.HasPrefix(f.relative, ".") // package managers unpack files with old dates there
	if f.ModTime().Before(o.began) && !isCache {
		return o.truncated
	}
	return ""
}

func (o original) isGone() bool {
	now, err := os.Lstat(o.path)
	return err != nil || now.Size() != o.Size() || !now.ModTime().Equal(o.ModTime())
}

// rescue copies a file into the replaced.DirName of a folder, and returns the path of the copy. If init is root, the copy belongs to the
// owner of private, or the node's user could keep no further files there.
func (o *originals) rescue(f leftFile, folder, private string) (kept string, err error) {
	from, errFrom := os.OpenRoot(f.folder)
	to, errTo := os.OpenRoot(folder)
	if err := errors.Join(errFrom, errTo); err != nil {
		return "", err
	}
	defer from.Close()
	defer to.Close()
	store := replaced.Workdir{Root: to, Now: o.began}
	var owner unix.Stat_t
	if os.Getuid() == 0 && unix.Stat(private, &owner) == nil {
		runtime.LockOSThread() // these ids belong to the thread
		defer runtime.UnlockOSThread()
		setFileIDs(int(owner.Uid), int(owner.Gid))
		kept, err = store.Rescue(from, f.relative)
		setFileIDs(0, os.Getgid())
		if !errors.Is(err, fs.ErrPermission) {
			return kept, err
		}
	}
	return store.Rescue(from, f.relative)
}

func setFileIDs(uid, gid int) {
	_ = unix.Setfsgid(gid) // these calls report no errors
	_ = unix.Setfsuid(uid)
}
