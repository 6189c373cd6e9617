package runner

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/task/folders/datadir"
	"lanjobs/task/runner/cgroup"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/output"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/runner/users"
	"lanjobs/task/system/async"
	"lanjobs/task/system/fileop"
)

// cleaner removes the files of old attempts in the background, because that may take long.
type cleaner struct {
	cfg       *Config
	running   func(task.ExecutionID) bool
	others    *preflight.OtherUsers
	groups    cgroup.Base
	trash     async.Queue[task.ExecutionID] // attempts whose files are to be removed
	clearing  sync.WaitGroup                // goroutines that remove task directories owned by other users
	nextSweep atomic.Int64                  // earliest time for the next removal of old logs, by Clock.Awake

	containers *containers
}

// Runs reports whether an attempt or its setup script has not ended, so that their logs must stay.
func (r *Runner) Runs(x task.ExecutionID) bool {
	return r.cleaner.running(x) || r.cleaner.running(setupRunOf(x))
}

// keepLogBytes limits the total size of the logs of ended attempts.
const keepLogBytes = 1 << 30

// sweepEvery is the minimum interval between two searches for old logs to remove.
const sweepEvery = 10 * time.Minute

// clean removes the files of attempts that the runner no longer needs. It then removes old logs.
func (c *cleaner) clean(ctx context.Context, forgotten []task.ExecutionID) {
	if ctx.Err() != nil {
		return
	}
	// Most attempts have few of their possible files, or none, so one look at the folder saves many calls.
	entries, err := os.ReadDir(filepath.Join(c.cfg.Dir, "attempt"))
	isListed, hasFiles := map[string]bool{}, map[task.ExecutionID]bool{}
	for _, e := range entries {
		id, _, _ := strings.Cut(e.Name(), ".")
		isListed[e.Name()] = true
		hasFiles[task.ExecutionID(id)] = true
	}
	has := func(path string) bool { return isListed[filepath.Base(path)] || err != nil }
	hasLeftPrograms := func(x task.ExecutionID) bool { return has(c.cfg.leftFile(x)) && exists(c.cfg.leftFile(x)) }
	for _, x := range forgotten {
		mayHaveFiles := hasFiles[x] || err != nil
		if mayHaveFiles && !hasLeftPrograms(x) {
			c.remove(ctx, x, has)
		}
		if c.cfg.Room != nil {
			c.cfg.Room.Release(x.Fence())
		}
	}
	c.removeOldLogs()
}

func (c *cleaner) removeOldLogs() {
	now, next := c.cfg.Clock.Awake(), c.nextSweep.Load()
	if int64(now) < next || !c.nextSweep.CompareAndSwap(next, int64(now+sweepEvery)) {
		return
	}
	c.removeEndedLeftovers()
	if err := output.RemoveOldest(files.LogDir(c.cfg.Dir), keepLogBytes, c.running); err != nil {
		c.cfg.Log.Warn("cannot remove old logs", "error", err)
	}
}

// remove deletes all files of an attempt. If the task ran as another user, its directory is emptied with that user's permissions.
// Otherwise the user could move other people's files there and have root delete them.
func (c *cleaner) remove(ctx context.Context, x task.ExecutionID, has func(path string) bool) {
	p := c.cfg.paths(x)
	names := []string{p.Checkpoint, p.Seq, p.Range, p.Item, p.Stamps, p.Output, p.Watch(), p.Stop}
	for _, suffix := range preflight.ScriptSuffixes() {
		names = append(names, p.Script+suffix)
	}
	for _, name := range names { // a node or guard may have been killed while it wrote the file
		names = append(names, name+files.Unfinished)
	}
	names = append(names, c.cfg.leftFile(x)+files.Unfinished)
	complain := func(err error) {
		if err != nil && ctx.Err() == nil {
			c.cfg.Log.Warn("cannot remove the private directory of an attempt", "path", p.Dir, "error", err)
		}
	}
	var errs []error
	if has(p.Incoming) {
		errs = append(errs, fileop.RemoveAll(p.Incoming))
	}
	if has(p.Saving()) {
		errs = append(errs, fileop.RemoveAll(p.Saving()))
	}
	if has(p.Shared()) {
		errs = append(errs, c.containers.dismiss(x), files.RemoveTree(p.Shared()))
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return !has(name) }) {
		if err := fileop.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	var err error
	if has(p.Dir) {
		err = fileop.Remove(p.Dir) // the directory is usually empty
	}
	switch {
	case err == nil || errors.Is(err, fs.ErrNotExist):
	case users.OwnerOf(p.Dir) == nil:
		errs = append(errs, files.RemoveTree(p.Dir))
	default:
		c.clearing.Go(func() { // remove the directory in the background, because its owner can make the removal hang
			complain(errors.Join(c.others.Clear(ctx, users.OwnerOf(p.Dir), x, p.Dir), fileop.Remove(p.Dir)))
		})
	}
	complain(errors.Join(errs...))
}

// findOld removes the files of attempts and guard processes that the runner does not know.
func (c *cleaner) findOld(known func(task.ExecutionID) bool) error {
	attempts := filepath.Join(c.cfg.Dir, "attempt")
	entries, err := os.ReadDir(attempts)
	if err != nil {
		return err
	}
	seen := map[task.ExecutionID]bool{}
	for _, e := range entries {
		id, _, _ := strings.Cut(e.Name(), ".")
		x := task.ExecutionID(id)
		if known(x) || !datadir.Attempts.Has(e.Name()) {
			continue
		}
		if !seen[x] {
			seen[x] = true
			c.trash.Add(x)
		}
	}
	sockets, err := os.ReadDir(c.cfg.sockets)
	for _, e := range sockets { // skip the sockets of guard processes ("g-"), which remove their own
		isOfAttempt := !e.IsDir() && datadir.Sockets.Has(e.Name()) && !strings.HasPrefix(e.Name(), "g-")
		if isOfAttempt && !known(task.ExecutionID(e.Name())) {
			_ = fileop.Remove(filepath.Join(c.cfg.sockets, e.Name()))
		}
	}
	guards, err2 := os.ReadDir(files.GuardDir(c.cfg.Dir))
	for _, e := range guards { // a guard process without a journal file has exited, so remove its other files
		id, _, _ := strings.Cut(e.Name(), ".")
		if _, err := os.Stat(files.JournalPath(c.cfg.Dir, id)); errors.Is(err, fs.ErrNotExist) && datadir.Guards.Has(e.Name()) {
			_ = fileop.Remove(filepath.Join(files.GuardDir(c.cfg.Dir), e.Name()))
		}
	}
	return errors.Join(err, err2)
}
