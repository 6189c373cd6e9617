package intask

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// A guarded command that cannot be started ends with the exit code of a shell. Otherwise its own exit code counts.
func TestExitCodeOfAMissingGuardedCommand(t *testing.T) {
	plain := filepath.Join(t.TempDir(), "plain.exe") // Windows looks only for names with such an extension
	if err := os.WriteFile(plain, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]int{"no-such-program": 127, "/no/such/program": 127, plain: 126} {
		if got := notStarted(exec.Command(name).Start()); got != want {
			t.Errorf("%s: %d, want %d", name, got, want)
		}
	}
	if got := notStarted(errors.New("no leader")); got != 0 {
		t.Errorf("another error: %d", got)
	}
}
