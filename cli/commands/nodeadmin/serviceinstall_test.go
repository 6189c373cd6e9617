package nodeadmin

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestProgramIsReplaced(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	to := filepath.Join(t.TempDir(), "bin", "lanjobs")
	for _, want := range []string{"is copied to", "already"} {
		if did, err := placeProgram(self, to); err != nil || !strings.Contains(did, want) {
			t.Errorf("%q %v, want %q", did, err, want)
		}
	}
	other := filepath.Join(t.TempDir(), "next")
	if err := os.WriteFile(other, []byte("next version"), 0o700); err != nil {
		t.Fatal(err)
	}
	if did, err := placeProgram(other, to); err != nil || !strings.Contains(did, "replaced") {
		t.Errorf("%q %v", did, err)
	}
	if info, err := os.Stat(to); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o755 {
		t.Errorf("%v %v", info.Mode(), err)
	}
	if err := restoreProgram(to, []byte("the program before")); err != nil {
		t.Fatal(err)
	}
	if now, err := os.ReadFile(to); err != nil || string(now) != "the program before" {
		t.Errorf("the program before is not back: %q, %v", now, err)
	}
}
