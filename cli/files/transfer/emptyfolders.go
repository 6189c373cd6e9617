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

// makeEmptyFolders creates the empty result folders of each task that has had a file delivered. It continues after a failure, and returns
// the first error.
func (r *Results) makeEmptyFolders(list []apitype.ResultView) (first error) {
	hasArrived := map[shardKey]bool{}
	for _, v := range list {
		if r.isCopied(v) && v.IsResult() {
			hasArrived[shardKey{v.Stage, v.Shard}] = true
		}
	}
	for _, v := range list {
		if !hasArrived[shardKey{v.Stage, v.Shard}] {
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
