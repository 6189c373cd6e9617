package disk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	gopsutil "github.com/shirou/gopsutil/v4/disk"

	"lanjobs/task"
	"lanjobs/task/bell"
)

// How the free space is judged.
const (
	spaceEvery = 10 * time.Second
	spaceLow   = 64 << 20
	spaceNone  = 1 << 20
)

// Folder is a data folder on a disk.
type Folder struct {
	Dir string
	// Needs is a file that is always there: a disk that was unplugged leaves an empty folder in its place.
	Needs string

	asking atomic.Bool
	free   atomic.Uint64 // 0 = not known yet
}

// Try overwrites a small file in place. Growing a file would also wait for other files' data, and a busy disk could look like one that
// hangs.
func (f *Folder) Try() (err error) {
	if _, err := os.Stat(filepath.Join(f.Dir, f.Needs)); err != nil {
		return fmt.Errorf("the data folder is gone: %w", err)
	}
	file, err := os.OpenFile(filepath.Join(f.Dir, "disk.try"), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	if _, err := file.WriteAt(make([]byte, 512), 0); err != nil {
		return err
	}
	if err := syncData(file); err != nil {
		return err
	}
	if u, err := gopsutil.Usage(f.Dir); err == nil && u.Free < spaceNone {
		return syscall.ENOSPC
	}
	return nil
}

// Free returns the free bytes, 0 while they are not known. It never waits for the disk: the answer is that of the call before.
func (f *Folder) Free() uint64 {
	if f.asking.CompareAndSwap(false, true) {
		go func() {
			defer f.asking.Store(false)
			if u, err := gopsutil.Usage(f.Dir); err == nil {
				f.free.Store(max(u.Free, 1))
			}
		}()
	}
	return f.free.Load()
}

// WatchSpace calls warn with a sentence while the disk is nearly full, and with "" while it is not, until ctx ends.
func (f *Folder) WatchSpace(ctx context.Context, m *Monitor, warn func(text string)) error {
	for {
		text := ""
		switch free := f.Free(); {
		case free == 0:
		case free < spaceNone:
			m.setTrouble(task.DiskFull)
		case free < spaceLow:
			text = fmt.Sprintf("The disk that holds %s has only %d MB left. When nothing is left, this machine neither leads nor takes work.", f.Dir, free>>20)
		}
		warn(text)
		if !bell.Sleep(ctx, m.Clock, spaceEvery) {
			return nil
		}
	}
}

// Describe returns the status notice for a disk problem, or "" if there is none.
func (f *Folder) Describe(t task.DiskTrouble) string {
	if t == "" {
		return ""
	}
	cure := t.Cure()
	return fmt.Sprintf("The disk that holds %s %s: this machine neither leads nor takes work. %s.", f.Dir, t, strings.ToUpper(cure[:1])+cure[1:])
}

// MeasureSync returns how long small synced writes take in a folder, sorted.
func MeasureSync(dir string, clock task.Clock, writes int) (took []time.Duration, err error) {
	f, err := os.CreateTemp(dir, "sync-*.tmp")
	if err != nil {
		return nil, fmt.Errorf("measure the disk: %w", err)
	}
	defer func() {
		err = errors.Join(err, f.Close(), os.Remove(f.Name()))
	}()
	page := make([]byte, 4096)
	for range writes {
		start := clock.Awake()
		if _, err := f.Write(page); err != nil {
			return nil, fmt.Errorf("measure the disk in %s: %w", filepath.Clean(dir), err)
		}
		if err := f.Sync(); err != nil {
			return nil, fmt.Errorf("measure the disk in %s: %w", filepath.Clean(dir), err)
		}
		took = append(took, clock.Awake()-start)
	}
	slices.Sort(took)
	return took, nil
}
