package folder

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
)

// owners says where the files of a folder come from, by the records of all its lines. A run with nothing to do does not need it.
type owners struct {
	byResult map[string][]*entry
	passed   map[task.Sum][]string // the work in place that has led to a content
}

func (f *Folder) loadOwners() *owners {
	if f.owners != nil {
		return f.owners
	}
	f.owners = &owners{byResult: map[string][]*entry{}, passed: map[task.Sum][]string{}}
	f.owners.add(f.record)
	dir := filepath.Dir(f.record.path)
	list, _ := os.ReadDir(dir) // without a record, a file counts as the user's, which is safe
	for _, file := range list {
		if path := filepath.Join(dir, file.Name()); path != f.record.path && strings.HasSuffix(path, recordSuffix) {
			if other, err := readRecord(path); err == nil {
				f.owners.add(other)
			}
		}
	}
	return f.owners
}

func (o *owners) add(r *record) {
	for _, e := range r.entries {
		for _, made := range e.made() {
			o.byResult[made.path] = append(o.byResult[made.path], e)
		}
		if made, is := e.inPlace(); is {
			o.passed[made.sum] = append(o.passed[made.sum], e.passed...)
		}
	}
}

// Made reports whether this line has made a file from another one.
func (f *Folder) Made(path string) bool {
	path = f.rel(path)
	return slices.ContainsFunc(f.loadOwners().byResult[path], func(e *entry) bool {
		own := f.record.get(e.path)
		return e.path != path && slices.ContainsFunc(own.made(), func(c content) bool { return c.path == path })
	})
}

// origin says whose file is at the path of a result.
type origin int

const (
	absent    origin = iota
	ours             // lanjobs made it from this source, or from one that is gone, and nobody has changed it
	edited           // lanjobs made it, and somebody has changed it
	foreign          // no record has it
	taken            // it is the result of another source
	theSource        // the work is in place
)

// originOf looks at the path of a result of a source. If the result is taken, it also returns the other source.
func (f *Folder) originOf(ctx context.Context, source, result string) (origin, string) {
	stamp, err := StampOf(f.abs(result))
	switch {
	case result == source:
		return theSource, ""
	case err != nil:
		return absent, ""
	}
	found, other := foreign, ""
	for _, e := range f.owners.byResult[result] {
		unchanged := slices.ContainsFunc(e.made(), func(c content) bool {
			if c.path != result || c.Size != stamp.Size {
				return false
			}
			return c.sum == "" && c.Same(stamp) || hasSum(ctx, f.abs(result), c.sum) // an edit may keep a coarse date
		})
		switch {
		case unchanged && e.path == source:
			return ours, ""
		case unchanged && f.isGone(e.path):
			found = ours
		case unchanged:
			other = e.path
		case found == foreign:
			found = edited
		}
	}
	if other != "" {
		return taken, other
	}
	return found, ""
}

func (f *Folder) isGone(path string) bool {
	_, err := StampOf(f.abs(path))
	return errors.Is(err, fs.ErrNotExist)
}
