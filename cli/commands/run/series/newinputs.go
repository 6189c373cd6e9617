package series

import (
	"path/filepath"
	"slices"

	"lanjobs/cli/commands/run/typed"
	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
)

// This file finds the files that --files matches after the jobs, but has not matched before. The next run would count them as changed inputs.

// Reload builds the outline and the survey of a series again, from the files as they are now.
type Reload func() (*task.Spec, jobfile.Survey, error)

// InputList holds the inputs that a series had before its jobs.
type InputList struct {
	series *Series
	names  []string
}

// ListInputs lists the files that all items get, so that InputList.Watch can tell which have arrived during the jobs. Call it before Invocation,
// which removes the invocation's own output from the outline.
func (s *Series) ListInputs() *InputList {
	list := &InputList{series: s, names: s.sharedNames()}
	if s.Rows != nil { // --here --files puts its files among the names
		list.names = slices.Concat(list.names, s.Rows.Names, []string{filepath.ToSlash(filepath.Clean(s.Rows.List))})
	}
	return list
}

// Watch adds the item files to the list, which is worth its time only if a job will run. The returned function calls reload, and lists the inputs
// that have arrived since, except for those that the run itself writes.
func (l *InputList) Watch(f *syncer.Folder, reload Reload) (arrived func() []string) {
	s := l.series
	isKnown := map[string]bool{}
	for _, name := range slices.Concat(l.names, itemFileNamesIn(s.Survey, s.Files)) {
		isKnown[name] = true
	}
	return func() []string {
		if reload == nil || len(isKnown) == 0 {
			return nil
		}
		outline, survey, err := reload()
		if err != nil { // a file that the invocation names is gone, and the checks of the sources and of the known inputs see that
			return nil
		}
		now := slices.Concat((&Series{Outline: outline}).sharedNames(), itemFileNamesIn(survey, s.Files))
		return slices.DeleteFunc(now, func(name string) bool {
			return isKnown[name] || outline.Incidental[name] || typed.IsBytecode(name) || s.isWrittenByRun(f, name)
		})
	}
}

// sharedNames returns the names of sharedFiles.
func (s *Series) sharedNames() []string {
	return task.Map(s.sharedFiles(), func(file task.File) string { return file.Name })
}

// itemFileNamesIn returns the names of the item files that survey has for items, in any order.
func itemFileNamesIn(survey jobfile.Survey, items []string) (all []string) {
	if survey.OwnFiles == nil {
		return nil
	}
	isListed := map[*string]bool{} // items share their long lists
	for _, item := range items {
		lists, _ := survey.OwnFiles(item) // the plan refuses an item that lacks a file
		for _, names := range lists {
			if len(names) > 0 && !isListed[&names[0]] {
				isListed[&names[0]] = true
				all = append(all, names...)
			}
		}
	}
	return all
}
