package syncer

import (
	"os"
	"strings"
	"testing"
)

func TestEmptyFoldersFollowARenamedSource(t *testing.T) {
	w := syncedWorld(t, "%.out")
	f, err := Open(t.Context(), w.cfg)
	w.must(err)
	f.store.manifest.put(entry{path: "a.src" + emptyFoldersSuffix, state: stateEmptyFolders, note: `["refs"]`})
	w.must(f.store.save())
	f.Close()

	w.must(os.Rename(w.path("a.src"), w.path("a.moved.src")))
	w.wantRun(Summary{Done: 1})
	if !isDir(w.path("refs")) {
		t.Error("the empty folder was not made again")
	}
	m, err := readManifest(w.path(w.recordName()))
	w.must(err)
	for _, e := range m.entries {
		if strings.HasPrefix(e.path, "a.src") {
			t.Errorf("the manifest still has the %s entry %q, want none of the former name", e.state, e.path)
		}
	}
}
