package fsync

import (
	"errors"
	"os"
	"slices"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// maxUnwritten is how much data of all programs may wait for the disk when the whole file system is synced. With more, small files would
// wait behind the gigabytes of a task.
const maxUnwritten = 64 << 20

// syncTogether syncs files by syncing their file system. The error is errors.ErrUnsupported if that would be slow, or might not reach the disk.
func syncTogether(files []*os.File) error {
	var fs unix.Statfs_t
	first := files[0]
	local := []uint32{unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC}
	if unix.Fstatfs(int(first.Fd()), &fs) != nil || !slices.Contains(local, uint32(fs.Type)) || !littleUnwritten() || unix.Syncfs(int(first.Fd())) != nil {
		return errors.ErrUnsupported // a failure may be that of another program's file
	}
	// Before Linux 5.8, syncfs reports no failed write. This call does, and has nothing left to wait for.
	for _, file := range files {
		if err := unix.SyncFileRange(int(file.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT); err == unix.ENOSYS || err == unix.EPERM {
			return errors.ErrUnsupported
		} else if err != nil {
			return &os.PathError{Op: "sync", Path: file.Name(), Err: err}
		}
	}
	return first.Sync() // without a journal, the last writes of syncfs are still in the cache of the disk
}

func littleUnwritten() bool {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return false
	}
	m, err := proc.Meminfo()
	return err == nil && m.DirtyBytes != nil && m.WritebackBytes != nil && *m.DirtyBytes+*m.WritebackBytes <= maxUnwritten
}
