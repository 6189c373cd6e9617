package series

import (
	"fmt"
	"slices"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/names"
)

// DropResultFolders removes from a survey of this series the folders that have the results of other items. It returns a note that names them, or "".
func (s *Series) DropResultFolders(found *jobfile.Survey) (note string) {
	if len(found.Folders) == 0 {
		return ""
	}
	folders := map[string]bool{}
	for _, name := range found.Folders {
		folders[name] = true
	}
	isFolder := func(item string) bool { return folders[item] }
	listing := folderitem.Listing{Items: found.Files, IsFolder: isFolder, Dir: s.Outline.Dir, Into: s.Into}
	found.Files, note = listing.WithoutResults(*s.Stage())
	found.Folders = slices.DeleteFunc(slices.Clone(found.Files), func(item string) bool { return !isFolder(item) })
	return note
}

// addFolders registers the items that are folders with f, and makes the invocation partition its jobs by their file counts.
func (s *Series) addFolders(f *syncer.Folder, inv *syncer.Invocation) error {
	if len(s.Folders) == 0 {
		return nil
	}
	resultsIn := map[string][]string{}
	for _, name := range s.Folders {
		results, err := folderitem.ResultsIn(s.Stage(), name)
		if err != nil {
			return &exit.Error{Code: exit.BadUsage, Detail: fmt.Sprintf("the folder %s %v.", names.Quote(name), err)}
		}
		resultsIn[name] = results
		f.AddFolderItem(s.PathOf(name), results)
	}
	inv.Partition = func(items []string) [][]string { return s.divideByFiles(items, resultsIn) }
	return nil
}

// divideByFiles partitions items into jobs. It assumes that a folder has as many results as files, as a copy or a mirror does, and keeps
// those of each job below task.MaxFiles.
func (s *Series) divideByFiles(items []string, resultsIn map[string][]string) (jobs [][]string) {
	room := 0
	for _, name := range items {
		expected := resultsPerWildcard
		if results, isFolder := resultsIn[name]; isFolder {
			if tree, err := folderitem.ReadPath(s.PathOf(name), results); err == nil { // otherwise the item is refused before its job
				expected = max(expected, tree.Len())
			}
		}
		if expected > room {
			jobs = append(jobs, nil)
			room = task.MaxFiles
		}
		jobs[len(jobs)-1] = append(jobs[len(jobs)-1], name)
		room -= expected
	}
	return jobs
}
