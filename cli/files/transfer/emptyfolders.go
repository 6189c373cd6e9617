package transfer

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/names"
)

// makeEmptyFolders creates the empty folders of each task of which a file has been copied. One that fails does not stop the others.
func (r *Results) makeEmptyFolders(list []apitype.ResultView) (first error) {
	hasArrived := map[shardOf]bool{}
	for _, v := range list {
		if sum, _ := r.copied.Load(r.NameOf(v)); sum == v.Sum && v.IsResult() {
			hasArrived[shardOf{v.Stage, v.Shard}] = true
		}
	}
	for _, v := range list {
		if !hasArrived[shardOf{v.Stage, v.Shard}] {
			continue
		}
		for _, inTask := range v.EmptyFolders {
			folder := v
			folder.Name = inTask
			name := r.NameOf(folder)
			if err := r.makeFolder(name); err != nil {
				first = cmp.Or(first, fmt.Errorf("the empty folder %s of the results cannot be made: %w", task.ShowFile(name), err))
			}
		}
	}
	return first
}

// makeFolder creates a folder in r.Into. As for a file, only the user's own job may follow a symbolic link out of it.
func (r *Results) makeFolder(name string) error {
	path := filepath.Join(r.Into, name)
	if err := cmp.Or(names.Storable(r.Call.Machine.GOOS, name), r.checkMount(filepath.Dir(path))); err != nil {
		return err
	}
	if r.Own && filepath.IsLocal(name) {
		return os.MkdirAll(path, 0o777)
	}
	root, err := os.OpenRoot(r.Into)
	if err != nil {
		return err
	}
	defer root.Close()
	return root.MkdirAll(name, 0o777)
}
