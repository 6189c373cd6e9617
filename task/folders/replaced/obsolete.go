package replaced

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"lanjobs/task/system/fileop"
)

// MoveAside removes the file at path, which nothing replaces. The file is always kept and never expires, because --keep-replaced is consent
// only for files that have a successor. isDisposable may be nil.
//
// MoveAside also removes the folders below top that the file leaves empty. If top is "", it removes none.
func (f Folder) MoveAside(path, top string, isDisposable func(Version) bool) error {
	root, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return err
	}
	_, err = Replace(Replacement{Root: root, Name: filepath.Base(path), Keeper: f.KeeperFor(User), IsDisposable: isDisposable})
	_ = root.Close() // nothing is buffered
	if err != nil || top == "" {
		return err
	}
	dir := filepath.Dir(path)
	for len(dir) > len(top) && removeIfEmpty(dir) {
		dir = filepath.Dir(dir)
	}
	return nil
}

// RemoveEmptyFolders removes the folders in and including dir that have no file in or below them.
func RemoveEmptyFolders(dir string) {
	var folders []string
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error { // what cannot be read stays
		if err == nil && e.IsDir() {
			folders = append(folders, path)
		}
		return nil
	})
	for _, folder := range slices.Backward(folders) {
		removeIfEmpty(folder)
	}
}

// removeIfEmpty removes a folder if nothing is in it, and reports whether it has. A link stays.
func removeIfEmpty(dir string) bool {
	info, err := os.Lstat(dir)
	return err == nil && info.IsDir() && fileop.Remove(dir) == nil
}
