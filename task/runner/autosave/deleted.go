package autosave

import (
	"maps"
	"path"
	"slices"

	"lanjobs/task"
)

// Deleted returns the files that a stopped task has deleted since the last look. Call it after Run has returned, and before SaveAfterStop.
// It leaves out the journals that SQLite deletes when it closes a database.
func (s *Saver) Deleted() []task.DeletedFile {
	s.saving.Lock()
	defer s.saving.Unlock()
	var inWork, others []task.DeletedFile
	for _, name := range slices.Sorted(maps.Keys(s.history.files)) {
		f := s.history.files[name]
		switch {
		case !f.exists() || f.isOfDatabase || s.Workspace.Has(name):
		case f.hasGrown:
			inWork = append(inWork, task.DeletedFile{Name: name, GrownTo: f.stamp.Size})
		case f.isOpen:
			inWork = append(inWork, task.DeletedFile{Name: name})
		default:
			others = append(others, task.DeletedFile{Name: name})
		}
	}
	deleted := slices.Concat(inWork, others) // the limit should cut those that lead to no warning
	return deleted[:min(len(deleted), task.MaxRevived)]
}

// openFiles returns the value of task.CheckpointFiles.Open for the last look.
func (h *history) openFiles() (names []string) {
	for name, f := range h.files {
		if f.isOpen && !f.isOfDatabase {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// withOpenTargets adds to marks the open files that a recipe of make names. After a power cut nobody deletes such a target, and make may
// also finish it between the save and a stop. A log that a recipe names is written again when that recipe is repeated.
func (s *Saver) withOpenTargets(marks []task.RevivedFile, open []string) []task.RevivedFile {
	if len(open) == 0 || s.RecipeWords == nil {
		return marks
	}
	isInRecipe := s.RecipeWords()
	for _, name := range open {
		isMarked := slices.ContainsFunc(marks, func(mark task.RevivedFile) bool { return mark.Name == name })
		if isInRecipe[path.Base(name)] && !isMarked && len(marks) < task.MaxRevived {
			marks = append(marks, task.RevivedFile{Name: name})
		}
	}
	return marks
}
