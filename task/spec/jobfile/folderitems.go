package jobfile

import (
	"cmp"
	"errors"
	"io/fs"

	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
	"lanjobs/task/text/names"
)

// withoutResultFolders returns the matches of shards.files without the folders that have the results of other items.
func (b *shardBuilder) withoutResultFolders(s *scope, st *task.StageSpec, matches []string) []string {
	isFolder := func(item string) bool {
		fsys, name, _, err := b.folder.disk.root(b.folder.dir, item)
		if err != nil {
			return false
		}
		info, err := fs.Stat(fsys, name)
		return err == nil && info.IsDir()
	}
	listing := folderitem.Listing{Items: matches, IsFolder: isFolder, Dir: b.folder.dir, Into: cmp.Or(b.o.ResultDir, b.folder.dir)}
	items, note := listing.WithoutResults(*st)
	switch {
	case note == "":
	case len(items) == 0:
		b.diags.refuse(join(s.path, "shards.files"), "shards.files matches only folders of results", "")
	default:
		b.remarks.addLeftOut(note)
	}
	return items
}

// measureFolders gives each folder among the items of a stage the size of its archive. It records an error for the first that cannot be sent.
func (a *attacher) measureFolders(s *scope, st *task.StageSpec) {
	for i := range st.ItemFiles {
		item := &st.ItemFiles[i]
		if !item.IsFolder() {
			continue
		}
		tree, err := a.readFolder(st, item.Name)
		if err != nil {
			a.diags.refuse(join(s.path, "shards.files"), "the folder "+names.Quote(item.Name)+" "+err.Error(), "")
			return
		}
		item.Size = tree.ArchiveSize()
	}
}

func (a *attacher) readFolder(st *task.StageSpec, item string) (*folderitem.Tree, error) {
	if a.o.Posted {
		return nil, errors.New("cannot be an item, because a form carries only files. Submit the job with the lanjobs command")
	}
	results, err := folderitem.ResultsIn(st, item)
	if err != nil {
		return nil, err
	}
	return folderitem.Read(a.folder.files(), item, results)
}
