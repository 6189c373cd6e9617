package container

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// original is a file or folder of the machine that existed before the command.
type original struct {
	path string
	info fs.FileInfo // nil unless it is an item or an argument
}

type originals []original

// Each task pays for the listing of its folders, so that ends at these bounds. Items and arguments are always noted.
const (
	maxListedFolders = 16
	maxListedNames   = 2000
)

// listOriginals notes the files that words name, and the nearest entries of their folders and of the workdir. lasts reports whether a path
// outlives the attempt.
func listOriginals(workdir string, words []string, lasts func(path string) bool) originals {
	var named originals
	var folders []string
	seen := map[string]bool{}
	isNew := func(path string) bool {
		wasSeen := seen[path]
		seen[path] = true
		return !wasSeen && lasts(path)
	}
	if isNew(workdir) {
		folders = append(folders, workdir)
	}
	for _, word := range words {
		path := filepath.Join(workdir, word)
		if filepath.IsAbs(word) {
			path = filepath.Clean(word)
		}
		if !isNew(path) {
			continue
		}
		info, err := os.Lstat(path)
		if err != nil {
			continue
		}
		named = append(named, original{path, info})
		if info.IsDir() {
			folders = append(folders, path)
		} else if isNew(filepath.Dir(path)) {
			folders = append(folders, filepath.Dir(path))
		}
	}
	return append(named, nearestEntries(folders)...)
}

// nearestEntries lists folders, and then those below them.
func nearestEntries(folders []string) (found originals) {
	for i := 0; i < min(len(folders), maxListedFolders) && len(found) < maxListedNames; i++ {
		dir, err := os.OpenFile(folders[i], os.O_RDONLY|syscall.O_DIRECTORY, 0) // a job may mount a FIFO, which would block
		if err != nil {
			continue
		}
		entries, _ := dir.ReadDir(maxListedNames - len(found)) // the entries before an error still count
		_ = dir.Close()
		for _, e := range entries {
			if e.Name()[0] == '.' {
				continue
			}
			path := folders[i] + "/" + e.Name()
			found = append(found, original{path: path})
			if e.IsDir() {
				folders = append(folders, path)
			}
		}
	}
	return found
}

// where returns those originals for which a condition holds.
func (all originals) where(holds func(original) bool) originals {
	return slices.DeleteFunc(slices.Clone(all), func(o original) bool { return !holds(o) })
}

func (o original) hasVanished() bool {
	_, err := os.Lstat(o.path)
	return errors.Is(err, fs.ErrNotExist)
}

// hasDateOf allows for the mv of BusyBox, which keeps only seconds.
func (o original) hasDateOf(file fs.FileInfo) bool {
	return o.info.ModTime().Sub(file.ModTime()).Abs() < time.Second
}

// packedSuffixes are those of the programs that replace a file by a compressed one.
var packedSuffixes = []string{".gz", ".bz2", ".xz", ".zst"}

// livesOnAs reports whether an entry is a vanished item or argument, after a move to another folder or compressed in place.
func (o original) livesOnAs(entry original, began time.Time) bool {
	suffix, isBeside := strings.CutPrefix(entry.path, o.path)
	isPacked := isBeside && slices.Contains(packedSuffixes, suffix)
	hasItsName := filepath.Base(entry.path) == filepath.Base(o.path)
	if !isPacked && !hasItsName {
		return false
	}
	info, err := os.Lstat(entry.path)
	if err != nil {
		return false
	}
	if isPacked {
		return o.hasDateOf(info) || info.ModTime().After(began)
	}
	return os.SameFile(o.info, info) && o.hasDateOf(info) && o.info.Size() == info.Size()
}

// withoutSurvivors removes those vanished originals that live on in a folder.
func (all originals) withoutSurvivors(dir string, began time.Time) originals {
	if len(all) == 0 {
		return nil
	}
	near := nearestEntries([]string{dir})
	survivors := map[string]bool{}
	for _, o := range all.where(func(o original) bool { return o.info != nil }) {
		survivors[o.path] = slices.ContainsFunc(near, func(entry original) bool { return o.livesOnAs(entry, began) })
	}
	return all.where(func(o original) bool { return !survivors[o.path] })
}

func (f leftFile) isNamedLike(o original) bool { return filepath.Base(o.path) == f.Name() }

// sourcesOf returns the vanished originals that a file may be, as narrowly as its size, name and date allow.
func (all originals) sourcesOf(f leftFile) originals {
	sources := all.where(func(o original) bool {
		isFile := o.info != nil && o.info.Mode().IsRegular()
		return isFile && f.Size() > 0 && o.info.Size() == f.Size()
	})
	hasDate := func(o original) bool { return o.hasDateOf(f) }
	if named := sources.where(f.isNamedLike); len(named) > 0 {
		sources = named
	} else if slices.ContainsFunc(all, f.isNamedLike) { // it is a neighbour of the same size
		return nil
	}
	if dated := sources.where(hasDate); len(dated) > 0 {
		return dated
	}
	return sources
}
