package series

import (
	"os"
	"slices"

	"lanjobs/cli/files/syncer"
)

// This file detects new sources and changed item files while the jobs of an invocation over files run. Package syncer cannot see those itself.

// newSources lists the sources again, and returns the names that were not there when the run began. Delivered reports do not count.
func (s *Series) newSources() []string {
	if s.Again == nil {
		return nil
	}
	known := map[string]bool{}
	for _, name := range slices.Concat(s.Files, s.Closed) {
		known[name] = true
	}
	now := s.Again()
	s.DropResultFolders(&now)
	return slices.DeleteFunc(slices.Concat(now.Files, now.Closed), func(name string) bool { return known[name] || s.isDeliveredReport(name) })
}

// isDeliveredReport reports whether a file has the name of a report, and lanjobs has delivered one there.
func (s *Series) isDeliveredReport(name string) bool {
	return s.mayBeReport(name) && s.History.HasDelivered(s.PathOf(name))
}

// WatchOwnInputs takes a snapshot of the stamps of all item files. The returned function lists the item files that have changed since, except for
// those that the run itself writes. Package syncer watches the sources and the files of rows.
func (s *Series) WatchOwnInputs(f *syncer.Folder) (changed func() []string) {
	before := map[string]syncer.Stamp{}
	if s.Rows == nil && s.OwnFiles != nil {
		for _, name := range s.itemFileNames(s.Files) {
			before[name], _ = syncer.StampOf(s.PathOf(name)) // a file that is gone has none
		}
		for _, name := range s.Files {
			delete(before, name)
		}
	}
	return func() (names []string) {
		for name, stamp := range before {
			now, _ := syncer.StampOf(s.PathOf(name))
			if !now.Same(stamp) && !s.isWrittenByRun(f, name) {
				names = append(names, name)
			}
		}
		return names
	}
}

// isWrittenByRun reports whether a file is a result, a report, a state file or the redirected output of this invocation.
func (s *Series) isWrittenByRun(f *syncer.Folder, name string) bool {
	path := s.PathOf(name)
	info, err := os.Stat(path)
	writesTo := err == nil && s.Streams.writesTo(info)
	return writesTo || isStateFile(name) || f.IsOwnResult(path) || s.isDeliveredReport(name)
}
