package syncer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"lanjobs/task"
)

// The empty folders of an item's results have no content that could be stale, so they decide nothing about the item. A run just creates
// those that are missing, as after a copy by a tool that skips them. The manifest has one entry for the folders of each item.

// emptyFoldersSuffix ends the path of such an entry, so that a release without stateEmptyFolders does not take it for that of the source.
const emptyFoldersSuffix = "/"

// ExpectEmptyFolders records the absolute paths of the empty folders among the new results of an item. Call it before Commit.
func (d *Delivery) ExpectEmptyFolders(item string, paths []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	source, isAwaited := d.awaited(item)
	if !isAwaited {
		return
	}
	note, _ := json.Marshal(task.Map(paths, d.run.paths.rel)) // the names of results are UTF-8
	e := entry{path: source.path + emptyFoldersSuffix, state: stateEmptyFolders, note: string(note)}
	old := d.run.manifest.lookup(e.path, e.state)
	switch {
	case len(paths) == 0 && old != nil:
		d.run.manifest.drop(e)
	case len(paths) > 0 && (old == nil || old.note != e.note):
		d.run.manifest.put(e)
	}
}

// copyEmptyFolders gives the source at the path to the empty folders of the source at from. Its results must have kept their paths.
func (m *manifest) copyEmptyFolders(from, to string) {
	if e := m.lookup(from+emptyFoldersSuffix, stateEmptyFolders); e != nil {
		m.put(entry{path: to + emptyFoldersSuffix, state: stateEmptyFolders, note: e.note})
	}
}

// dropOrphanedEmptyFolders deletes the lists of empty folders whose sources have left the manifest.
func (m *manifest) dropOrphanedEmptyFolders() {
	for _, e := range m.entries {
		if e.state == stateEmptyFolders && m.entries[strings.TrimSuffix(e.path, emptyFoldersSuffix)] == nil {
			m.drop(*e)
		}
	}
}

// restoreEmptyFolders creates the missing empty folders of the items whose results have arrived, unless the user has deleted those.
func (r *syncRun) restoreEmptyFolders() (first error) {
	for _, e := range r.manifest.entries {
		if e.state != stateEmptyFolders {
			continue
		}
		source := r.manifest.get(strings.TrimSuffix(e.path, emptyFoldersSuffix))
		if source.state != stateDone || len(source.results) == 0 || r.scanner.isGone(source.results[0].path) {
			continue
		}
		var folders []string
		_ = json.Unmarshal([]byte(e.note), &folders) // the entry has its checksum
		for _, folder := range folders {
			if err := os.MkdirAll(r.paths.abs(folder), 0o777); err != nil {
				first = cmp.Or(first, fmt.Errorf("the empty folder %s of the results cannot be made: %w", task.ShowFile(folder), err))
			}
		}
	}
	return first
}
