//go:build unix

package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

func TestOnlyTheUsersOwnProgramRuns(t *testing.T) {
	const other = 4242
	chmod := func(mode os.FileMode) func(string) error {
		return func(path string) error { return os.Chmod(path, mode) }
	}
	chown := func(path string) error { return os.Chown(path, other, other) }
	p := task.Program{Size: 1, Sum: filestore.SumOfText("x")}
	for _, c := range []struct {
		path      string
		change    func(string) error
		needsRoot bool
		refusal   string
	}{
		{"home/data", chmod(0o711), false, ""},
		{"home", chmod(0o777 | os.ModeSticky), false, ""},
		{"home", chmod(0o777), false, "other users may change"},
		{"home/data/programs", chmod(0o777 | os.ModeSticky), false, "other users may change"},
		{"home/data/programs/record.json", chmod(0o644), false, "not private"},
		{FolderIn("/home/data").Path(p.Sum), chmod(0o757), false, "other users may change"},
		{"home", chown, true, "belongs to another user"},
		{"home/data", chown, true, "belongs to another user"},
		{FolderIn("/home/data").Path(p.Sum), chown, true, "belongs to another user"},
	} {
		t.Run(c.path, func(t *testing.T) {
			if c.needsRoot && os.Geteuid() != 0 {
				t.Skip("needs root")
			}
			top := t.TempDir()
			f := FolderIn(filepath.Join(top, "home/data"))
			for _, err := range []error{f.store(t.Context(), p, strings.NewReader("x")), f.write(Record{}), c.change(filepath.Join(top, c.path))} {
				if err != nil {
					t.Fatal(err)
				}
			}
			if _, err := f.ForCommand(p.Sum); (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("after a change of %s: %v, want %q", c.path, err, c.refusal)
			}
			foreseen := c.refusal != "" && (!strings.Contains(c.path, "programs") || strings.HasSuffix(c.path, ".json")) // store sets the rest
			if err := NewUpgrader(Config{Folder: f, Exe: top}).Obstacle(); (err != nil) != foreseen {
				t.Errorf("after a change of %s, the obstacle is: %v", c.path, err)
			}
		})
	}
}
