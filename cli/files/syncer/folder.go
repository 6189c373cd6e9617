package syncer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"lanjobs/cli/system"
	"lanjobs/task"
	"lanjobs/task/folders/share"
	"lanjobs/task/system/async"
	"lanjobs/task/text/paste"
)

// RecordDir is the folder beside the results that has one record for each line.
const RecordDir = ".lanjobs-sync"

const recordSuffix = ".record"

// Config says which folder is kept up to date, and how. All paths that this package takes are absolute and clean.
type Config struct {
	Dir string // contains all results
	Key string // tells the line from others that write into Dir; it stays the same when the command is corrected
	// FormerKey, if set, is a key under which the line may have run before. It takes over the entries of that record, and shares its lock.
	FormerKey   string
	Sources     []Pattern      // tell the line from others with the same key
	Memory      string         // a folder of this machine, in which it remembers the disks of sources and results
	KeepFor     *time.Duration // how long replaced files are kept; nil means until the user deletes them
	HasRows     bool           // the items are rows, and no files
	Force       bool           // results may replace their sources, and files that lanjobs has not made
	RetryFailed bool           // failed items run again, and are reported again
	DryRun      bool           // nothing is written
	Clock       task.Clock
	Say         func(format string, args ...any)
	Detail      func(format string, args ...any) // is Say for what a terminal can do without; nil means Say
	Warn        func(format string, args ...any) // is Say for what --quiet must not hide; nil means Say

	mountOf func(dir string) share.Mount // for tests
}

// Folder is a folder of results, locked for one line.
type Folder struct {
	Config
	scanner      *scanner
	record       *record
	packs        *packs
	formerRecord string // the path of the record of FormerKey
	unlocks      []func()
	mounts       mounts
	paths        *locator
	owners       *owners                // nil until it is needed
	overwritable map[string]task.Sum    // Line.Overwritable, by paths of the record
	readAhead    readAhead              // readAheadBytes
	writing      func() map[string]bool // openForWriting
	openFiles    map[string]bool        // a result of that; nil until it is needed
}

// Open reads the record of a line. It waits while another run of that line uses the folder.
func Open(ctx context.Context, cfg Config) (*Folder, error) {
	f := &Folder{Config: cfg, mounts: mounts{cfg.Memory, share.MountOf}, paths: newLocator(cfg.Dir),
		readAhead: readAheadBytes, writing: openForWriting}
	if f.Detail == nil {
		f.Detail = f.Say
	}
	if f.Warn == nil {
		f.Warn = f.Say
	}
	f.scanner = newScanner(f.paths)
	f.packs = newPacks(recordBase(f.Dir, f.Key) + recordSuffix)
	if cfg.mountOf != nil {
		f.mounts.mountOf = cfg.mountOf
	}
	if err := f.open(ctx); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

func (f *Folder) open(ctx context.Context) (err error) {
	if err := f.checkResultDisk(); err != nil {
		return err
	}
	keys := []string{f.Key}
	if f.FormerKey != "" && f.FormerKey != f.Key {
		keys = append(keys, f.FormerKey)
		f.formerRecord = recordBase(f.Dir, f.FormerKey) + recordSuffix
	}
	slices.Sort(keys) // or two runs could each wait for the other's lock
	for _, key := range keys {
		if err := f.lock(ctx, recordBase(f.Dir, key)+".lock"); err != nil {
			return fmt.Errorf("cannot keep the record of --sync in %s: %w", f.Dir, err)
		}
	}
	f.rememberDisk(f.Dir)
	f.record, err = readRecord(recordBase(f.Dir, f.Key) + recordSuffix)
	if err != nil {
		return err
	}
	fate := "Results that it no longer lists count as done if they are newer than their sources."
	if f.HasRows {
		f.record.version = rowsVersion
		fate = "Output that it no longer lists is made again."
	}
	if f.record.damaged > 0 {
		f.Say("lanjobs: note: %s is damaged. %s", f.record.path, fate)
	}
	return nil
}

func recordBase(dir, key string) string { return filepath.Join(dir, RecordDir, Digest(key)) }

// HasRecord reports whether a line with this key has written results into a folder.
func HasRecord(dir, key string) bool {
	_, err := os.Stat(recordBase(dir, key) + recordSuffix)
	return err == nil
}

// IsNewer reports whether a file has arrived or changed since the last change of the record. A folder never is, because its date follows
// the work in it.
func (f *Folder) IsNewer(path string) bool {
	info, err := os.Stat(path)
	if err != nil || info.IsDir() {
		return false
	}
	file, _ := StampOf(path)            // it has just been seen
	record, _ := StampOf(f.record.path) // without a record, all files are newer
	return cmp.Or(file.Touched, file.Modified) > record.Modified
}

func (f *Folder) lock(ctx context.Context, path string) error {
	if f.DryRun {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	if file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o666); err == nil { // LockFile would keep out the folder's other users
		_ = file.Close()
	}
	for first := true; ; first = false {
		switch unlock, free, err := system.LockFile(path); {
		case errors.Is(err, errors.ErrUnsupported):
			f.Say("lanjobs: note: the disk of %s has no locks. Do not run this command twice at once.", f.Dir)
			return nil
		case err != nil:
			return err
		case free:
			f.unlocks = append(f.unlocks, unlock)
			return nil
		case first:
			f.Say("lanjobs: another %s is making these results in %s; waiting for it to end …", paste.Command("lanjobs run --sync"), f.Dir)
		}
		if !async.Sleep(ctx, f.Clock, time.Second/4) {
			return context.Cause(ctx)
		}
	}
}

// Close releases the locks.
func (f *Folder) Close() {
	f.packs.stopReading()
	_ = f.packs.stopWriting() // the record has no answer that was not synced
	for _, unlock := range f.unlocks {
		unlock()
	}
	f.unlocks = nil
}

func (f *Folder) save() error {
	if f.DryRun {
		return nil
	}
	if err := f.packs.sync(); err != nil {
		return fmt.Errorf("cannot write the record of --sync: %w", err)
	}
	return f.record.save()
}

// SharedSum returns the checksum of a file that all tasks get. It reads the file only if that has changed.
func (f *Folder) SharedSum(ctx context.Context, path string) (task.Sum, error) {
	stamp, err := StampOf(path)
	e := entry{content: content{path: f.paths.rel(path), Stamp: stamp}, state: stateShared}
	if old := f.record.entries[e.key()]; err == nil && old != nil && old.Stamp == stamp {
		return old.sum, nil
	}
	settled := f.Clock.Wall().Sub(time.Unix(0, stamp.Modified)).Abs() > dateStep
	e.sum = SumOf(ctx, path)
	if e.sum == "" {
		return "", errors.Join(fmt.Errorf("%s cannot be read", task.ShowFile(path)), context.Cause(ctx))
	}
	if settled {
		f.record.put(e)
	}
	return e.sum, nil
}
