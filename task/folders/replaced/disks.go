package replaced

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"lanjobs/task"
)

// A link or a mount may lead from a folder of results to another disk. A file there is kept on its own disk, which needs no copy and cannot
// fill the first disk. The store of the folder has a pointer to each such store.

// disksDir is the folder of the pointers. A pointer is an empty folder that has the path of a store.
const disksDir = ".lanjobs-disks"

// onDiskOf returns the folder whose store keeps the files of dir, which is a path below f.Dir. It is the outermost folder on the way to dir
// that is on the same disk and can have a store.
func (f Folder) onDiskOf(dir string) (Folder, error) {
	disk := diskOf(filepath.Join(f.Dir, dir))
	if disk == diskOf(f.Dir) {
		return f, nil
	}
	var below string
	var refusal error
	for part := range strings.SplitSeq(filepath.ToSlash(dir), "/") {
		below = path.Join(below, part)
		other := f.below(below)
		if diskOf(other.Dir) != disk {
			continue
		}
		s, err := create(linkedDir(other.Dir))
		if err == nil {
			s.close()
			return other, f.addPointer(below)
		}
		refusal = err // the top of a disk often belongs to root
	}
	return f, refusal
}

func (f Folder) below(dir string) Folder {
	return Folder{Dir: filepath.Join(f.Dir, dir), Clock: f.Clock}
}

func (f Folder) addPointer(dir string) error {
	s, err := create(linkedDir(f.Dir))
	if err != nil {
		return err
	}
	defer s.close()
	return s.makeDirs(disksDir, path.Join(dir, DirName))
}

func (f Folder) removePointer(dir string) {
	s, err := open(linkedDir(f.Dir))
	if err != nil {
		return
	}
	defer s.close()
	s.removeEmpty(path.Join(disksDir, dir, DirName))
}

// otherDisks returns the paths below f.Dir of the folders that have a store on another disk.
func (f Folder) otherDisks() (dirs []string) {
	pointers := os.DirFS(filepath.Join(f.Path(), disksDir))
	_ = fs.WalkDir(pointers, ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.Name() == DirName {
			dirs = append(dirs, path.Dir(name))
		}
		return nil
	})
	return dirs
}

// ownedBelow adapts a test of ownership to the store of the folder dir on another disk. A file without a note was never kept from here.
func ownedBelow(dir string, isOwn func(File) bool) func(File) bool {
	return func(file File) bool {
		file.Name = path.Join(dir, file.Name)
		return file.Owner != Unknown && isOwn(file)
	}
}

// Stores returns the paths of the folder's stores. It leaves out one that has only pointers.
func (f Folder) Stores() (stores []string) {
	others := f.otherDisks()
	if len(others) == 0 || f.countHere().Files > 0 {
		stores = append(stores, f.Path())
	}
	for _, dir := range others {
		stores = append(stores, f.below(dir).Path())
	}
	return stores
}

// Show names the folder's stores for a message.
func (f Folder) Show() string { return strings.Join(task.Map(f.Stores(), task.ShowFile), " and ") }
