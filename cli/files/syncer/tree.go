package syncer

import (
	"context"
	"errors"
	"sync/atomic"

	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
)

// tree is an item that is a folder. It has a stamp and a checksum, so the rest of the package takes it for a file.
type tree struct {
	dir     string
	results []string     // as in folderitem.Read
	walks   atomic.Int64 // how often read was called; tests bound it
}

// read lists the folder recursively.
func (t *tree) read() (*folderitem.Tree, error) {
	t.walks.Add(1)
	return folderitem.ReadPath(t.dir, t.results)
}

// AddFolderItem declares that an item is a folder. results is what folderitem.ResultsIn has returned for it. Call it before a plan is made.
func (f *Folder) AddFolderItem(dir string, results []string) {
	if f.scanner.trees == nil {
		f.scanner.trees = map[string]*tree{}
	}
	f.scanner.trees[f.paths.rel(dir)] = &tree{dir: dir, results: results}
}

// treeOf returns the tree of an item that is a folder, and nil for any other item.
func (sc *scanner) treeOf(i Item) *tree {
	if sc.trees == nil {
		return nil
	}
	return sc.trees[sc.paths.rel(i.Path)]
}

// StampOfSource returns the stamp of a file, or the combined stamp of all files in a folder.
func StampOfSource(path string) (Stamp, error) {
	if isDir(path) {
		return (&tree{dir: path}).stamp()
	}
	return StampOf(path)
}

// stamp lists the folder recursively, and returns the combined stamp of its files.
func (t *tree) stamp() (Stamp, error) {
	listing, err := t.read()
	if err != nil {
		return Stamp{}, err
	}
	size, modified := listing.Stamp()
	return Stamp{Size: size, Modified: modified}, nil
}

// sum returns a checksum of the folder's content, or "" if the folder cannot be read or changes meanwhile.
func (t *tree) sum(ctx context.Context) task.Sum {
	listing, err := t.read()
	if err != nil {
		return ""
	}
	sum, _ := listing.ContentSum(ctx) // checkSendable reports the error
	return sum
}

// checkSendable sets the step to Wait if the folder is changing or has a locked file, and to Refuse if it cannot be read or sent.
func (t *tree) checkSendable(s *Step) {
	listing, err := t.read()
	if err == nil {
		err = listing.CheckReadable()
	}
	switch {
	case err == nil:
	case errors.Is(err, folderitem.ErrChanged), isHeldOpen(err):
		s.wait()
	default:
		s.Action, s.Why = Refuse, "it "+err.Error()
	}
}
