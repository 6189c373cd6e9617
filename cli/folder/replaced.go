package folder

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// ReplacedDir is the folder that keeps the files whose place a result has taken, as ReplacedDir/DATE/PATH. It is apart from RecordDir, which
// people delete to start afresh.
const ReplacedDir = ".lanjobs-replaced"

// A machine without a battery for its clock starts in 1970, 2000 or the year of its firmware. The files that it keeps before this year go
// into the folder undated, or they would expire as soon as the clock is set.
const (
	firstTrustedYear = 2020
	undated          = "undated"
)

// Replaced is the ReplacedDir of a folder of results.
type Replaced struct {
	Dir   string // the folder of the results
	Clock task.Clock
}

// Amount counts files.
type Amount struct {
	Files int
	Bytes int64
}

func (a Amount) String() string {
	return fmt.Sprintf("%s (%s)", wording.Count(a.Files, "file"), task.Bytes(a.Bytes))
}

// Path returns where the files are kept.
func (r Replaced) Path() string { return filepath.Join(r.Dir, ReplacedDir) }

// Keep moves a file of the folder out of the way, and returns its new path. The move survives a power cut.
func (r Replaced) Keep(path string) (kept string, err error) {
	name, err := filepath.Rel(r.Dir, path)
	if err != nil || !filepath.IsLocal(name) {
		name = filepath.Base(path)
	}
	day := r.freeDay(name)
	kept = filepath.Join(day, name)
	err = r.makeDirs(day, filepath.Dir(name))
	if err == nil {
		err = move(path, kept)
	}
	if err != nil {
		removeEmpty(filepath.Dir(kept), r.Path())
		return "", &KeepError{Dir: r.Path(), Err: err}
	}
	return kept, nil
}

// KeepError means that a file has stayed in its place, because it could not be kept.
type KeepError struct {
	Dir string
	Err error
}

func (e *KeepError) Error() string {
	return fmt.Sprintf("the file that is there cannot be moved to %s: %v", task.ShowFile(e.Dir), cmp.Or(errors.Unwrap(e.Err), e.Err))
}

func (e *KeepError) Unwrap() error { return e.Err }

// freeDay returns the first of today's folders DATE, DATE.2, DATE.3 and so on that has no file of a name.
func (r Replaced) freeDay(name string) string {
	now := r.Clock.Wall().Local()
	date := now.Format(time.DateOnly)
	if now.Year() < firstTrustedYear {
		date = undated
	}
	day := filepath.Join(r.Path(), date)
	for n := 2; isOccupied(day, name); n++ {
		day = filepath.Join(r.Path(), fmt.Sprint(date, ".", n))
	}
	return day
}

// isOccupied reports whether a folder has something under a name, or a file in place of one of the name's folders.
func isOccupied(dir, name string) bool {
	for above := filepath.Dir(name); above != "."; above = filepath.Dir(above) {
		info, err := os.Lstat(filepath.Join(dir, above))
		if err == nil && !info.IsDir() {
			return true
		}
	}
	return exists(filepath.Join(dir, name))
}

// makeDirs creates the folder for a kept file. Each part has the mode of its original, so that a private file stays private.
func (r Replaced) makeDirs(day, name string) error {
	dir, mode := filepath.Join(day, name), fs.FileMode(0o777)
	if name != "." {
		original, err := os.Stat(filepath.Join(r.Dir, name))
		if err = cmp.Or(err, r.makeDirs(day, filepath.Dir(name))); err != nil {
			return err
		}
		mode = original.Mode().Perm() | 0o700
	}
	if exists(dir) {
		return nil
	}
	if err := os.MkdirAll(dir, mode); err != nil {
		return err
	}
	return errors.Join(SyncDir(filepath.Dir(dir)), SyncDir(r.Dir))
}

// removeEmpty removes a folder and its parents below top, as far as they are empty.
func removeEmpty(dir, top string) {
	for ; len(dir) > len(top); dir = filepath.Dir(dir) {
		info, err := os.Lstat(dir)
		if err == nil && info.IsDir() {
			_ = os.Remove(dir) // it fails for a folder with files
		}
	}
}

// move renames a file. If a link or a mount puts the two paths on different disks, it copies the file.
func move(from, to string) error {
	err := os.Rename(from, to)
	if err == nil {
		return SyncDir(filepath.Dir(to))
	}
	if !errors.Is(err, errOtherDisk) {
		return err
	}
	err = cmp.Or(copyFile(from, to), SyncDir(filepath.Dir(to)))
	if err == nil {
		err = os.Remove(from)
	}
	if err != nil && exists(from) {
		_ = os.Remove(to)
	}
	return err
}

func copyFile(from, to string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() { // opening a pipe would block
		return errors.New("it is not a regular file")
	}
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm())
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	if err = cmp.Or(err, out.Sync(), out.Close()); err != nil {
		return err
	}
	_ = os.Chtimes(to, time.Time{}, info.ModTime()) // some shares do not allow it
	return nil
}

// Count returns how much is kept.
func (r Replaced) Count() Amount { return amountIn(r.Path()) }

func amountIn(dir string) (sum Amount) {
	_ = fs.WalkDir(os.DirFS(dir), ".", func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return nil // what cannot be read is not counted
		}
		if info, err := e.Info(); err == nil {
			sum.Files++
			sum.Bytes += info.Size()
		}
		return nil
	})
	return sum
}

// Expire deletes the files that have been kept for at least some time, and returns how much that was. It leaves alone what people have put
// beside the folders of the days.
func (r Replaced) Expire(after time.Duration) (deleted Amount, err error) {
	days, err := os.ReadDir(r.Path())
	if errors.Is(err, fs.ErrNotExist) {
		return deleted, nil
	}
	for _, day := range days {
		if !day.IsDir() || !r.hasExpired(day.Name(), after) {
			continue
		}
		dir := filepath.Join(r.Path(), day.Name())
		before := amountIn(dir)
		err = cmp.Or(err, os.RemoveAll(dir))
		left := amountIn(dir)
		deleted.Files += before.Files - left.Files
		deleted.Bytes += before.Bytes - left.Bytes
	}
	if deleted.Files > 0 {
		removeEmpty(r.Path(), r.Dir)
	}
	return deleted, err
}

// hasExpired goes by the name of a day's folder, because dates on the disk change when a library is copied. It counts from when the last file
// has arrived there.
func (r Replaced) hasExpired(name string, after time.Duration) bool {
	date, number, hasNumber := strings.Cut(name, ".")
	if hasNumber && strings.Trim(number, "0123456789") != "" {
		return false
	}
	day, err := time.ParseInLocation(time.DateOnly, date, time.Local)
	if err != nil {
		return date == undated && after == 0
	}
	age := func(since time.Time) time.Duration { return r.Clock.Wall().Sub(since) }
	switch {
	case after == 0 || age(day.AddDate(0, 0, 1)) >= after:
		return true
	case age(day) < after:
		return false
	}
	last := lastArrival(filepath.Join(r.Path(), name))
	return last.After(day) && age(last) >= after
}

// lastArrival returns the latest date of the folders in and below one.
func lastArrival(dir string) (last time.Time) {
	_ = fs.WalkDir(os.DirFS(dir), ".", func(_ string, e fs.DirEntry, err error) error {
		if err != nil || !e.IsDir() {
			return nil
		}
		info, err := e.Info()
		if err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
		return nil
	})
	return last
}

// isKept reports whether a path leads to or into a ReplacedDir. A list from find has such paths, although nobody means them.
func isKept(path string) bool {
	return strings.Contains("/"+filepath.ToSlash(path)+"/", "/"+ReplacedDir+"/")
}
