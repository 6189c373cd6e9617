package cli

import (
	"strings"
	"testing"

	"lanjobs/cli/exit"
	"lanjobs/task/text/paste"
)

// Without the flag, a pasted command would reach the default cluster.
func TestSuggestedCommandsKeepTheDataFolder(t *testing.T) {
	b := newBench(t)
	home(b)
	folder := t.TempDir()
	b.expect(exit.Done, "pause", "transcode", "--data-dir", folder)
	b.wants("stdout", b.out.String(), paste.Join([]string{"lanjobs", "--data-dir", folder, "resume", "j7k3q9"}))
	b.expect(exit.Done, "--data-dir", folder, "resume", "j7k3q9")

	b.env["LANJOBS_DATA_DIR"] = folder
	b.expect(exit.Done, "pause", "transcode", "--data-dir", folder)
	if strings.Contains(b.out.String(), "--data-dir") {
		t.Errorf("the environment has the folder, but the hint names it: %s", b.out)
	}
}
