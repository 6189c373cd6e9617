// Package fsync makes files and their names survive a power cut. A writer calls Contents, gives the files their names, and calls Dir before it
// confirms them to anybody.
//
// A Mac needs 5 to 20 ms for a flush, which empties the cache of the whole drive. So there Contents only sets a barrier, and Dir flushes each
// drive once, however many files and folders have changed.
package fsync

import (
	"errors"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sync/errgroup"
)

// MaxConcurrent is how many small files are synced concurrently, so that the disk can combine their writes.
const MaxConcurrent = 32

// Contents makes the contents of files of one file system reach the disk before any later change to it. A name that a file gets afterwards
// therefore never leads to a part of it. The contents are sure to survive only after Dir.
func Contents(files ...*os.File) error {
	if len(files) == 0 {
		return nil
	}
	if d := inUse.Load(); d != nil {
		return d.order(files)
	}
	if len(files) > MaxConcurrent {
		if err := syncTogether(files); !errors.Is(err, errors.ErrUnsupported) {
			return err
		}
	}
	return each(files, (*os.File).Sync)
}

// File makes the changes to a file survive a power cut, if its name already does.
func File(file *os.File) error {
	if d := inUse.Load(); d != nil {
		return d.flush(file)
	}
	return file.Sync()
}

func each(files []*os.File, call func(*os.File) error) error {
	if len(files) == 1 {
		return call(files[0])
	}
	var calls errgroup.Group
	calls.SetLimit(MaxConcurrent)
	for _, file := range files {
		calls.Go(func() error { return call(file) })
	}
	return calls.Wait()
}

// Dir writes the names in folders to the disk, so that new, renamed and removed files stay so. On Windows it does nothing: there is no
// such call, and NTFS logs these changes by itself.
func Dir(dirs ...string) error {
	if d := inUse.Load(); d != nil {
		return d.flushDirs(dirs)
	}
	if runtime.GOOS == "windows" {
		return nil
	}
	var errs []error
	for _, dir := range dirs {
		errs = append(errs, syncDir(dir))
	}
	return errors.Join(errs...)
}

func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	return d.Sync()
}

// UserDir is Dir for the folders of a user. It is no error if a folder cannot be synced at all, as on some shares, or if its owner has
// moved it.
func UserDir(dirs ...string) error {
	err := Dir(dirs...)
	if errors.Is(err, syscall.EIO) || errors.Is(err, syscall.ENOSPC) {
		return err
	}
	return nil
}
