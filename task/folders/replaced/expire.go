package replaced

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// Amount counts files.
type Amount struct {
	Files int
	Bytes int64
}

func (a Amount) String() string {
	return fmt.Sprintf("%s (%s)", wording.Count(a.Files, "file"), task.Bytes(a.Bytes))
}

func (a *Amount) add(size int64) {
	a.Files++
	a.Bytes += size
}

func (a Amount) plus(b Amount) Amount { return Amount{a.Files + b.Files, a.Bytes + b.Bytes} }

// walk calls visit for all that is in and below a folder, except for notes and for what cannot be read. Names begin below the folder.
func walk(dir string, visit func(name string, info fs.FileInfo)) {
	top := dir + string(filepath.Separator) // so that it may be a link
	_ = filepath.WalkDir(top, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return nil
		}
		if e.IsDir() && e.Name() == notesDir {
			return fs.SkipDir
		}
		if info, err := e.Info(); err == nil {
			visit(filepath.ToSlash(strings.TrimPrefix(path, top)), info)
		}
		return nil
	})
}

// Count returns how much is kept, by anybody, on all disks.
func (f Folder) Count() Amount {
	sum := f.countHere()
	for _, dir := range f.otherDisks() {
		sum = sum.plus(f.below(dir).countHere())
	}
	return sum
}

func (f Folder) countHere() (sum Amount) {
	walk(f.Path(), func(_ string, info fs.FileInfo) {
		if !info.IsDir() {
			sum.add(info.Size())
		}
	})
	return sum
}

// CountOwn returns how much of what is kept may expire. isOwn is as for Expire.
func (f Folder) CountOwn(isOwn func(File) bool) Amount {
	sum := f.countOwnHere(isOwn)
	for _, dir := range f.otherDisks() {
		sum = sum.plus(f.below(dir).countOwnHere(ownedBelow(dir, isOwn)))
	}
	return sum
}

func (f Folder) countOwnHere(isOwn func(File) bool) (sum Amount) {
	s, err := open(linkedDir(f.Dir))
	if err != nil {
		return sum
	}
	defer s.close()
	for _, name := range s.days() {
		day, _ := s.readDay(name) // Expire reports the error
		for _, file := range day.files {
			if isOwn(file) {
				sum.add(file.Size)
			}
		}
	}
	return sum
}

// Expire deletes the caller's files that have been kept for at least some time, and returns how much that was. It leaves alone what lies
// beside the folders of the days: the files that people have put there, and those that 0.7.0 has kept in a workdir.
func (f Folder) Expire(after time.Duration, isOwn func(File) bool) (deleted Amount, err error) {
	for _, dir := range f.otherDisks() {
		other := f.below(dir)
		some, failure := other.expireHere(after, ownedBelow(dir, isOwn))
		deleted = deleted.plus(some)
		err = cmp.Or(err, failure)
		if some.Files > 0 && removeIfEmpty(other.Path()) {
			f.removePointer(dir)
		}
	}
	some, failure := f.expireHere(after, isOwn)
	deleted = deleted.plus(some)
	if deleted.Files > 0 {
		removeIfEmpty(f.Path())
	}
	return deleted, cmp.Or(err, failure)
}

func (f Folder) expireHere(after time.Duration, isOwn func(File) bool) (deleted Amount, err error) {
	s, err := open(linkedDir(f.Dir))
	if errors.Is(err, fs.ErrNotExist) {
		return deleted, nil
	}
	if err != nil {
		return deleted, err
	}
	defer s.close()
	for _, name := range s.days() {
		err = cmp.Or(err, s.expireDay(name, f.Clock.Wall(), after, isOwn, &deleted))
	}
	if deleted.Files > 0 && len(s.days()) == 0 {
		s.removeEmpty(originalsNote)
	}
	return deleted, err
}

// SayExpired tells the user what Expire has returned.
func (f Folder) SayExpired(deleted Amount, err error, say func(format string, args ...any)) {
	if deleted.Files > 0 {
		say("lanjobs: --keep-replaced has deleted %s from %s", deleted, f.Show())
	}
	if err != nil {
		say("lanjobs: note: --keep-replaced cannot delete all expired files: %v", err)
	}
}

func (s *store) expireDay(name string, now time.Time, after time.Duration, isOwn func(File) bool, deleted *Amount) error {
	if !s.hasExpired(name, now, after) {
		return nil
	}
	day, err := s.readDay(name)
	left := len(day.files)
	for _, file := range day.files {
		if !isOwn(file) {
			continue
		}
		failure := s.remove(file)
		if failure == nil {
			deleted.add(file.Size)
			left--
		} else if !errors.Is(failure, fs.ErrNotExist) {
			err = cmp.Or(err, failure)
		}
	}
	wasEmptied := left == 0 && len(day.files) > 0
	if wasEmptied {
		s.removeRemains(name, day)
	}
	return err
}

// removeRemains removes the notes and folders of the files that people have taken out of a day's folder.
func (s *store) removeRemains(name string, d day) {
	for _, note := range d.notes {
		s.removeEmpty(path.Join(name, notesDir, note))
	}
	for _, dir := range slices.Backward(d.dirs) {
		s.removeEmpty(path.Join(name, dir))
	}
}

// days returns the names of the folders of the days.
func (s *store) days() []string {
	return slices.DeleteFunc(s.list("."), func(name string) bool {
		_, isDay := dateOf(name)
		info, err := s.Lstat(name)
		return !isDay || err != nil || !info.IsDir()
	})
}

// dateOf returns the date in the name of a day's folder. It is zero for undated.
func dateOf(name string) (date time.Time, isDay bool) {
	text, number, _ := strings.Cut(name, ".")
	if strings.Trim(number, "0123456789") != "" {
		return date, false
	}
	date, err := time.ParseInLocation(time.DateOnly, text, time.Local)
	return date, err == nil || text == undated
}

// day is what the folder of a day contains.
type day struct {
	files []File
	dirs  []string
	notes []string
}

// readDay returns no files if it cannot tell their owners.
func (s *store) readDay(name string) (d day, err error) {
	d.notes = s.list(path.Join(name, notesDir))
	walk(filepath.Join(s.Name(), name), func(below string, info fs.FileInfo) {
		if info.IsDir() {
			d.dirs = append(d.dirs, below)
		} else {
			d.files = append(d.files, File{Day: name, Name: below, Size: info.Size()})
		}
	})
	notes, err := s.ownerNotes(name) // after the walk, because a note is older than its file
	if err != nil {
		return day{}, err
	}
	for i, f := range d.files {
		d.files[i].Owner = notes.ownerOf(f.Name, f.Size)
	}
	return d, nil
}

// hasExpired goes by the name of a day's folder, because dates on the disk change when a library is copied. It counts from when the last file
// has arrived there.
func (s *store) hasExpired(name string, now time.Time, after time.Duration) bool {
	date, _ := dateOf(name)
	switch {
	case after == 0:
		return true
	case date.IsZero(), now.Sub(date) < after:
		return false
	case now.Sub(date.AddDate(0, 0, 1)) >= after:
		return true
	}
	last := s.lastArrival(name)
	return last.After(date) && now.Sub(last) >= after
}

// lastArrival returns the latest date of the folders of a day.
func (s *store) lastArrival(day string) (last time.Time) {
	walk(filepath.Join(s.Name(), day), func(_ string, info fs.FileInfo) {
		if info.IsDir() && info.ModTime().After(last) {
			last = info.ModTime()
		}
	})
	return last
}
