package syncer

import (
	"context"
	"errors"
	"io/fs"

	"lanjobs/task"
)

// scanner tells what sources and results are like now. It lets a row stand for a file (rows.go), and avoids a second look at large
// sources and at long lists of files (seen.go). It writes nothing.
type scanner struct {
	paths   *locator
	rows    map[string]*Row  // by their paths in the record; nil until it is needed
	sources map[string]*file // the results of sourceAt
	seen    seen
}

func newScanner(paths *locator) *scanner { return &scanner{paths: paths, sources: map[string]*file{}} }

func (sc *scanner) fileAt(path string) (*file, error) {
	if row := sc.rows[path]; row != nil {
		sum := func(ctx context.Context) task.Sum { return sc.sumOfRow(ctx, path, row) }
		return &file{path: sc.paths.abs(path), Stamp: sc.stampOfRow(row).Stamp, sumOfRow: sum}, nil
	}
	path = sc.paths.abs(path)
	stamp, err := StampOf(path)
	return &file{path: path, Stamp: stamp}, err
}

// smallFile is the size up to which reading a file takes hardly longer than looking at its date.
const smallFile = 1 << 20

// sourceAt returns the file at the path of a source, which may be a long video. A run reads a large one again only if its stamp has
// changed.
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

// forgetSources makes sourceAt read each source again.
func (sc *scanner) forgetSources() { clear(sc.sources) }

func (sc *scanner) isGone(path string) bool {
	if sc.rows[path] != nil {
		return false
	}
	_, err := StampOf(sc.paths.abs(path))
	return errors.Is(err, fs.ErrNotExist)
}

// mark sets Touched of a result to a number that any change alters, or to 0 if it is missing. While that stays, it needs no closer look.
// A result without a checksum also gets its present date, so that a later run sees whether it was copied together with its source.
func (sc *scanner) mark(r content) content {
	stamp, err := StampOf(sc.paths.abs(r.path))
	if err != nil {
		r.Touched = 0
		return r
	}
	return r.marked(stamp)
}

func (c content) marked(now Stamp) content {
	c.Touched = now.Touched + now.Modified + now.Size
	if c.sum == "" && c.Size == now.Size {
		c.Modified = now.Modified
	}
	return c
}

// isAsSent reports whether a source is what its job got, or has been replaced by its own result.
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
	return source.has(ctx, e.content)
}

// sumAhead returns the checksum of a step's source, or "" if that is larger than what may still be read ahead.
func (sc *scanner) sumAhead(ctx context.Context, s *Step, left *readAhead) task.Sum {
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
	return SumOf(ctx, s.Path)
}
