package autosave

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestOnlyWhatTheStopHasDeletedIsNamed(t *testing.T) {
	for name, c := range map[string]struct {
		last      string // written after "one"
		runsAfter int    // the seconds between the deletion and the stop
		want      []task.DeletedFile
	}{
		"a rewritten file": {last: "other", want: []task.DeletedFile{{Name: "state"}}},
		"a growing file":   {last: "one two", want: []task.DeletedFile{{Name: "state", GrownTo: 7}}},
		"before the stop":  {last: "one two", runsAfter: 1},
		"a database":       {last: "SQLite format 3\x00" + strings.Repeat("\x00", 512-16)},
	} {
		s := newScene(t)
		s.write("one")
		s.run(1)
		s.write(c.last)
		s.run(1)
		if err := os.Remove(filepath.Join(s.saver.Workspace.Dir, "state")); err != nil {
			t.Fatal(err)
		}
		s.run(c.runsAfter)
		if got := s.saver.Deleted(); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
