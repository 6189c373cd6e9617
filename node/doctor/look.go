package doctor

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"time"

	gopsutil "github.com/shirou/gopsutil/v4/disk"

	"lanjobs/node/disk"
	"lanjobs/task"
	"lanjobs/task/share"
)

// Host runs diagnostic programs and reads files on this machine. System is the real implementation.
type Host interface {
	Run(ctx context.Context, name string, args ...string) (string, error)
	ReadFile(name string) ([]byte, error)
}

// Where names the folder, socket and program that the doctor examines.
type Where struct {
	DataDir string
	Socket  string
	Program string
	Version string
	Clock   task.Clock
	Host    Host
	// OpenTo returns the other users who may access a folder on Windows. It may be nil.
	OpenTo func(dir string) []string
}

// syncs is the number of synced writes with which the disk's speed is measured.
const syncs = 50

// Look gathers the facts that need no running node.
func Look(ctx context.Context, w Where) *Facts {
	f := &Facts{OS: runtime.GOOS, Version: w.Version, Program: w.Program}
	f.Folder = Folder{Path: w.DataDir, Socket: w.Socket, MaxSocketLen: 103}
	if info, err := os.Stat(w.DataDir); err == nil {
		f.Folder.Mode = info.Mode()
		if w.OpenTo != nil {
			f.Folder.OpenTo = w.OpenTo(w.DataDir)
		}
	}
	f.Disk = lookDisk(w)
	f.Sleep = lookSleep(ctx, w.Host)
	f.Quarantined = quarantined(ctx, w.Host, w.Program)
	return f
}

// lookDisk examines the disk that holds the data folder, or would hold it if it existed.
func lookDisk(w Where) Disk {
	dir := w.DataDir
	for {
		if _, err := os.Stat(dir); err == nil || filepath.Dir(dir) == dir {
			break
		}
		dir = filepath.Dir(dir)
	}
	d := Disk{System: share.MountOf(dir).System}
	d.Network = share.IsNetwork(d.System)
	if u, err := gopsutil.Usage(dir); err == nil {
		d.FreeMB = int(u.Free >> 20)
	} else {
		d.Err = err
	}
	if d.Err == nil && dir == w.DataDir {
		d.Syncs, d.Err = measureWithin(dir, w.Clock, syncTimeout)
	}
	return d
}

// syncTimeout is the timeout for measuring the disk's speed.
const syncTimeout = 12 * time.Second

var errNoAnswer = errors.New("the disk does not answer")

// measureWithin measures the duration of synced writes. If the disk hangs, it returns an error after a timeout and leaves the blocked
// goroutine behind.
func measureWithin(dir string, clock task.Clock, timeout time.Duration) ([]time.Duration, error) {
	type result struct {
		took []time.Duration
		err  error
	}
	done := make(chan result, 1)
	go func() {
		took, err := disk.MeasureSync(dir, clock, syncs)
		done <- result{took, err}
	}()
	timer := clock.NewTimer(timeout)
	defer timer.Stop()
	select {
	case r := <-done:
		return r.took, r.err
	case <-timer.C():
		return nil, errNoAnswer
	}
}
