package series

import (
	"fmt"
	"path/filepath"
	"slices"

	"lanjobs/cli/files/syncer"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
	"lanjobs/task/text/names"
)

// addFolders registers the items that are folders with f, and makes the invocation partition its jobs by their file counts. It drops a folder that
// contains the results of the other items.
func (s *Series) addFolders(f *syncer.Folder, inv *syncer.Invocation) error {
	if len(s.Folders) == 0 {
		return nil
	}
	resultDir := filepath.ToSlash(s.ResultDir())
	resultsIn := map[string][]string{}
	for _, name := range s.Folders {
		dir := s.PathOf(name)
		hasResultsOfOthers := len(s.Files) > 1 && names.IsWithin(resultDir, filepath.ToSlash(dir))
		if hasResultsOfOthers { // as */ matches it from the second run on
			inv.Items = slices.DeleteFunc(inv.Items, func(item syncer.Item) bool { return item.Name == name })
			continue
		}
		results, err := folderitem.ResultsIn(s.Stage(), name)
		if err != nil {
			return &exit.Error{Code: exit.BadUsage, Detail: fmt.Sprintf("the folder %s %v.", names.Quote(name), err)}
		}
		resultsIn[name] = results
		f.AddFolderItem(dir, results)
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
