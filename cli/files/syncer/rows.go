package syncer

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"path/filepath"
	"strings"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

// A row of a table, a line of a list and a single command are sources without a file. This file gives them what the other files of the
// package ask of a source: a path, a stamp and a checksum. The last two stand for the row's own files.

// Row is a source that is not a file: a row of a table, a line of a list, or a single command.
type Row struct {
	Text      string // as the list has it
	IsCommand bool   // the invocation has no list
	Files     []File // the inputs that other rows need not have. Rows with the same long list should share it
	// Parts is set instead of Files if the row shares a long list with others, but not all its files.
	Parts *Parts
}

// Parts holds the input files of a row as several lists, which may overlap. Rows can then share a long list without copying it.
type Parts struct {
	Lists [][]File
	Join  func() []File // returns what Row.Files would be. The checksum of a row depends on that order
}

// joined returns the row's input files as one list.
func (r *Row) joined() []File {
	if r.Parts != nil {
		return r.Parts.Join()
	}
	return r.Files
}

// File is an input file of a task.
type File struct {
	Name string // as the invocation has it
	Path string
}

// RowItem returns the item for a row, with a synthetic path that no file has. id must be unique in the list, and must not depend on the row's
// position.
func (f *Folder) RowItem(id string, row *Row) Item {
	const separator = string(filepath.Separator)
	path := strings.TrimSuffix(f.Dir, separator) + separator + ManifestDir + separator + id
	return Item{Name: path[len(path)-len(id):], Path: path, Row: row}
}

// Show returns the name that messages use for the item.
func (i Item) Show() string {
	switch {
	case i.Row == nil:
		return task.ShowFile(i.Name)
	case i.Row.IsCommand:
		return "the command"
	}
	return task.ShowFile(i.Row.Text)
}

// stampOf returns the current stamp of an item's file or folder, or the combined stamp of a row's files.
func (sc *scanner) stampOf(i Item) (Stamp, error) {
	if i.Row != nil {
		return sc.stampOfRow(i.Row).Stamp, nil
	}
	if t := sc.treeOf(i); t != nil {
		return t.stamp()
	}
	return StampOf(i.Path)
}

// isRowWithMissingInput reports whether the item is a row that lacks an input. Such a row is refused without a look at the manifest or its results,
// because a wrong folder can leave a million rows without their files. A file is different: it may be gone, or be a result.
func (i Item) isRowWithMissingInput() bool { return i.Row != nil && i.MissingInput != "" }

// hasFiles reports whether the item is a file, or a row with input files of its own.
func (i Item) hasFiles() bool { return i.Row == nil || len(i.Row.Files) > 0 || i.Row.Parts != nil }

// Inputs returns the lists of the files that a task reads for the item.
func (i Item) Inputs() [][]File {
	switch {
	case i.Row == nil:
		return [][]File{{{i.Name, i.Path}}}
	case i.Row.Parts != nil:
		return i.Row.Parts.Lists
	}
	return [][]File{i.Row.Files}
}

// listStamp is the combined stamp of a row's files.
type listStamp struct {
	Stamp        // changes whenever the stamp of a file does; Modified is a hash, and can only be compared for equality
	newest int64 // the latest mtime of the files
}

// noFiles is the stamp of a row without files. An empty source may have an empty result, but no row is empty.
var noFiles = listStamp{Size: 1}

// stampOfRow returns the combined stamp of all input files of a row.
func (sc *scanner) stampOfRow(r *Row) listStamp {
	if r.Parts == nil {
		return sc.stampOfList(r.Files, sc.cacheFor(r.Files))
	}
	all, dates := noFiles, fnv.New64a()
	for _, files := range r.Parts.Lists {
		part := sc.stampOfList(files, sc.cacheFor(files))
		fmt.Fprintln(dates, part.Modified)
		all.Size += part.Size - noFiles.Size
		all.Touched += part.Touched
		all.newest = max(all.newest, part.newest)
	}
	all.Modified = -int64(dates.Sum64() >> 1) // that of one list is never negative
	return all
}

// hasLegacyStamp reports whether e has the stamp that 0.8.0 would compute for the item now. That release joined the Parts of a row into one list.
func (sc *scanner) hasLegacyStamp(item Item, e *entry) bool {
	if item.Row == nil || item.Row.Parts == nil || e.state == stateNew || e.Modified < 0 {
		return false
	}
	return sc.stampOfList(item.Row.joined(), sc.cache.byPath()).Same(e.Stamp)
}

// stampOfList returns the combined stamp of files: the sum of their sizes and of their ctimes, and a hash of their names, sizes and mtimes.
func (sc *scanner) stampOfList(files []File, cache scanCache) listStamp {
	if len(files) == 0 {
		return noFiles
	}
	return cache.listStamps.get(idOf(files), func() listStamp {
		all, dates := noFiles, fnv.New64a()
		for _, file := range files {
			one := cache.stamps.get(file.Path, func() fileStamp {
				stamp, err := StampOf(file.Path)
				return fileStamp{stamp, err == nil}
			})
			fmt.Fprintln(dates, file.Name, one.Size, one.Modified, one.exists)
			all.Size += one.Size
			all.Touched += one.Touched
			all.newest = max(all.newest, one.Modified)
		}
		all.Modified = int64(dates.Sum64() >> 1)
		return all
	})
}

// indexRows builds the index that lets fileAt find rows by their manifest paths, unless it exists. A run with nothing to do does not need it.
func (sc *scanner) indexRows(inv *Invocation) {
	if sc.rows != nil {
		return
	}
	sc.rows = make(map[string]*Row, len(inv.Items))
	for _, item := range inv.Items {
		sc.rows[sc.paths.rel(item.Path)] = item.Row
	}
}

// listSum has the names and checksums of the files of a row.
type listSum struct {
	text       string
	isReadable bool
}

// sumOfRow returns a checksum over a row's manifest path and the names and contents of its files, or "" if one of the files cannot be read.
func (sc *scanner) sumOfRow(ctx context.Context, path string, row *Row) task.Sum {
	list := row.joined()
	cache := sc.cacheFor(list)
	if row.Parts != nil {
		cache = cache.byPath()
	}
	files := cache.listSums.get(idOf(list), func() listSum {
		var text []byte
		for _, own := range list {
			one := cache.sums.get(own.Path, func() fileSum { return sc.sumOfInput(ctx, own.Path) })
			if !one.isReadable {
				return listSum{}
			}
			text = fmt.Appendf(text, " %q %s", own.Name, one.sum)
		}
		return listSum{string(text), true}
	})
	if !files.isReadable {
		return ""
	}
	return filestore.SumOfText(path + files.text)
}

// sumOfInput returns the checksum of one input file of a row. A missing file counts as readable, with an empty checksum.
func (sc *scanner) sumOfInput(ctx context.Context, path string) fileSum {
	file, err := sc.sourceAt(path) // many rows may name the same large file
	if errors.Is(err, fs.ErrNotExist) {
		return fileSum{isReadable: true}
	}
	sum := file.checksum(ctx)
	return fileSum{sum, sum != ""}
}

// refuseRowInPlace refuses a row whose result would replace one of its own input files. Each run would then change that file once more.
func (pl *planner) refuseRowInPlace(s *Step) {
	if s.Row == nil || len(s.results) == 0 || s.Action == Keep || s.Action == Continue {
		return
	}
	for _, files := range s.Inputs() {
		inputs := pl.scanner.indexFiles(files)
		for _, r := range s.results {
			for _, own := range inputs.find(r.path) {
				s.Action = Refuse
				s.Why = "its result would replace its input " + task.ShowFile(own.Name) + ". To change files in place, list them with --each"
			}
		}
	}
}

// indexFiles returns an index of files by their manifest paths.
func (sc *scanner) indexFiles(files []File) pathMap[File] {
	return sc.cacheFor(files).listIndexes.get(idOf(files), func() pathMap[File] {
		index := newPathMap[File](sc.paths.pathMatcher)
		for _, own := range files {
			index.add(sc.paths.rel(own.Path), own)
		}
		return index
	})
}
