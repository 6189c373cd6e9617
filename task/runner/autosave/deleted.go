package autosave

import (
	"maps"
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
