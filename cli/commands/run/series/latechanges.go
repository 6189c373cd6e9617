package series

import (
	"os"
	"slices"

	"lanjobs/cli/files/syncer"
)

// This file finds what has changed while the jobs of a series over files ran, as far as package syncer cannot see it. It costs a run without jobs nothing.

// newSources lists the sources again, and returns the names of the new ones. A report of this run is no source.
func (s *Series) newSources() []string {
	if s.Again == nil {
		return nil
	}
	known := map[string]bool{}
	for _, name := range slices.Concat(s.Files, s.Closed) {
		known[name] = true
	}
	now := s.Again()
	return slices.DeleteFunc(slices.Concat(now.Files, now.Closed), func(name string) bool { return known[name] || s.isDeliveredReport(name) })
}

// isDeliveredReport reports whether a file has the name of a report, and lanjobs has delivered one there.
func (s *Series) isDeliveredReport(name string) bool {
	return s.mayBeReport(name) && s.History.HasDelivered(s.PathOf(name))
}

// WatchOwnInputs notes the stamps of the files that a placeholder in --files sends for single items. The function that it returns names those that
// have changed since, except for what the run itself writes. Package syncer watches the items themselves, and the files of rows.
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

// isWrittenByRun reports whether a file is a result, a report, the record or the redirected output of this command.
func (s *Series) isWrittenByRun(f *syncer.Folder, name string) bool {
	path := s.PathOf(name)
	info, err := os.Stat(path)
	writesTo := err == nil && s.Streams.writesTo(info)
	return writesTo || isStateFile(name) || f.IsOwnResult(path) || s.isDeliveredReport(name)
}
