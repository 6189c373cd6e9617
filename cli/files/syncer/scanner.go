package syncer

import (
	"context"
	"errors"
	"io/fs"

	"lanjobs/task"
)

// scanner stats and hashes sources and results. It lets a row or a folder stand for a file (rows.go, tree.go), and caches large sources and long
// lists of files (scancache.go). It writes nothing.
type scanner struct {
	paths   *pathResolver
	rows    map[string]*Row  // by their manifest paths; nil until it is needed
	trees   map[string]*tree // the items that are folders, by their manifest paths
	sources map[string]*file // the cache of sourceAt
	cache   scanCache
}

func newScanner(paths *pathResolver) *scanner {
	return &scanner{paths: paths, sources: map[string]*file{}}
}

// fileAt stats the file at a manifest path, or the files of the row with that path. The result is never nil, even with an error.
func (sc *scanner) fileAt(path string) (*file, error) {
	if row := sc.rows[path]; row != nil {
		sum := func(ctx context.Context) task.Sum { return sc.sumOfRow(ctx, path, row) }
		return &file{path: sc.paths.abs(path), Stamp: sc.stampOfRow(row).Stamp, sumOfParts: sum}, nil
	}
	if t := sc.trees[path]; t != nil {
		stamp, err := t.stamp()
		return &file{path: t.dir, Stamp: stamp, sumOfParts: t.sum}, err
	}
	path = sc.paths.abs(path)
	stamp, err := StampOf(path)
	return &file{path: path, Stamp: stamp}, err
}

// smallFile is the size up to which reading a file takes hardly longer than looking at its date.
const smallFile = 1 << 20

// sourceAt is fileAt with a cache for large files, such as videos, so that their checksums are computed again only when their stamps change.
func (sc *scanner) sourceAt(path string) (*file, error) {
	now, err := sc.fileAt(path)
	if err != nil || now.Size <= smallFile {
		return now, err
	}
	if known := sc.sources[path]; known != nil && known.Stamp == now.Stamp {
		return known, nil
	}
	sc.sources[path] = now
	return now, nil
}

// clearSourceCache empties the cache of sourceAt, so that large sources are hashed again.
func (sc *scanner) clearSourceCache() { clear(sc.sources) }

// isGone reports whether neither a file nor an indexed row exists at a manifest path. Other errors of stat do not count as gone.
func (sc *scanner) isGone(path string) bool {
	if sc.rows[path] != nil {
		return false
	}
	_, err := StampOf(sc.paths.abs(path))
	return errors.Is(err, fs.ErrNotExist)
}

// tagResult stats a result, and returns r with a new change tag (see withChangeTag), or with the tag 0 if the stat fails. While the tag stays the
// same, later runs need not read the file.
func (sc *scanner) tagResult(r snapshot) snapshot {
	stamp, err := StampOf(sc.paths.abs(r.path))
	if err != nil {
		r.Touched = 0
		return r
	}
	return r.withChangeTag(stamp)
}

// withChangeTag returns c with Touched set to a change tag: a number that changes with the size, mtime or ctime in now. A snapshot without a checksum
// also gets the mtime if its size matches, so that a later run sees whether it was copied together with its source.
func (c snapshot) withChangeTag(now Stamp) snapshot {
	c.Touched = now.Touched + now.Modified + now.Size
	if c.sum == "" && c.Size == now.Size {
		c.Modified = now.Modified
	}
	return c
}

// isAsSent reports whether an entry's source is unchanged since its job was submitted, or has been replaced by its own in-place result. It is false
// if the source is gone, and may read the whole file if its stamp differs.
func (sc *scanner) isAsSent(ctx context.Context, e *entry) bool {
	source, err := sc.sourceAt(e.path)
	switch {
	case err != nil:
		return false
	case source.Stamp == e.Stamp, e.isReplacedByResult(ctx, source):
		return true
	case e.sum == "" || source.Size != e.Size || source.checksum(ctx) == "":
		return source.Same(e.Stamp)
	}
	return source.matches(ctx, e.snapshot)
}

// sumWithinBudget charges a step's source to the budget left and returns its checksum. It returns "" if the budget does not cover the source.
func (sc *scanner) sumWithinBudget(ctx context.Context, s *Step, left *hashBudget) task.Sum {
	if s.hasFiles() && !left.spend(s.source.Size) {
		return ""
	}
	return sc.sumNow(ctx, s)
}

// sumNow reads the source of a step, and returns its checksum.
func (sc *scanner) sumNow(ctx context.Context, s *Step) task.Sum {
	if s.Row != nil {
		return sc.sumOfRow(ctx, s.source.path, s.Row)
	}
	if t := sc.treeOf(s.Item); t != nil {
		return t.sum(ctx)
	}
	return SumOf(ctx, s.Path)
}
