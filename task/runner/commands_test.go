//go:build unix

package runner

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFolderOfOtherProgramsDoesNotComeFirst(t *testing.T) {
	t.Setenv("PATH", "/home/anna/.local/bin:/usr/bin")
	for exe, linked := range map[string]bool{"/usr/bin/lanjobs": true, "/usr/local/bin/lanjobs": true, "/home/anna/.local/bin/lanjobs": true,
		"/opt/tools/lanjobs-2": true, "/opt/my tools/lanjobs": true, "/opt/tools/lanjobs": false} {
		dir, err := commandsDir(exe, t.TempDir(), true)
		if err != nil {
			t.Fatal(err)
		}
		if to, _ := os.Readlink(filepath.Join(dir, "lanjobs")); linked && (to != exe || dir == filepath.Dir(exe)) || !linked && dir != filepath.Dir(exe) {
			t.Errorf("%s: tasks get the folder %s, where lanjobs links to %q", exe, dir, to)
		}
	}
}
