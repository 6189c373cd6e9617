package jobfile

import (
	"errors"

	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
	"lanjobs/task/text/names"
)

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
