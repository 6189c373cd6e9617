package workspace

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestDatabaseIsKnownBeforeItsFirstCommit(t *testing.T) {
	const hotJournal = "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7 and its pages"
	withoutHeader := strings.Repeat("\x00", 4096)
	for name, c := range map[string]struct {
		database, journal string
		isDatabase        bool
	}{
		"in its first transaction":  {withoutHeader, hotJournal, true},
		"still empty":               {"", hotJournal, false},
		"only named like a journal": {withoutHeader, "a diary of the run", false},
	} {
		w := &Workspace{Dir: t.TempDir(), CheckpointFiles: []string{"db"}}
		for file, content := range map[string]string{"db": c.database, "db-journal": c.journal} {
			if err := os.WriteFile(filepath.Join(w.Dir, file), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		list, err := w.ListCheckpoint()
		if err != nil {
			t.Fatal(err)
		}
		saved := slices.Collect(maps.Keys(list.Stamps()))
		answers := []bool{slices.Contains(saved, "db-journal"), list.IsOfDatabase("db"), list.IsOfDatabase("db-journal"), w.isCheckpointed("db-journal")}
		if slices.Contains(answers, !c.isDatabase) {
			t.Errorf("%s: the answers are %v, but all must be %v", name, answers, c.isDatabase)
		}
	}
}
