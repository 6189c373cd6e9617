package syncer

import (
	"context"
	"errors"
	"os"

	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
)

// tree is an item that is a folder. It has a stamp and a checksum, so the rest of the package takes it for a file.
type tree struct {
	dir     string
	results []string // as in folderitem.Read
}

// AddFolderItem declares that an item is a folder. results is what folderitem.ResultsIn has returned for it. Call it before a plan is made.
func (f *Folder) AddFolderItem(dir string, results []string) {
	if f.scanner.trees == nil {
		f.scanner.trees = map[string]*tree{}
	}
	f.scanner.trees[f.paths.rel(dir)] = &tree{dir, results}
}

// treeOf returns nil unless the item is a folder.
func (sc *scanner) treeOf(i Item) *tree {
	if sc.trees == nil {
		return nil
	}
	return sc.trees[sc.paths.rel(i.Path)]
}

// StampOfSource is StampOf for a file or a whole folder.
func StampOfSource(path string) (Stamp, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return (&tree{dir: path}).stamp()
	}
	return StampOf(path)
}

func (t *tree) stamp() (Stamp, error) {
	listing, err := folderitem.ReadPath(t.dir, t.results)
	if err != nil {
		return Stamp{}, err
	}
	size, modified := listing.Stamp()
	return Stamp{Size: size, Modified: modified}, nil
}

// sum returns "" if the folder cannot be read, or changes meanwhile.
func (t *tree) sum(ctx context.Context) task.Sum {
	listing, err := folderitem.ReadPath(t.dir, t.results)
	if err != nil {
		return ""
	}
	sum, _ := listing.ContentSum(ctx) // checkSendable reports the error
	return sum
}

// checkSendable is scanner.checkSendable for the content of a folder.
func (t *tree) checkSendable(s *Step) {
	listing, err := folderitem.ReadPath(t.dir, t.results)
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
