package identity

import (
	"os"
	"path/filepath"
	"testing"
)

// If a machine id that changes at each boot were used, the node would mistake its own data folder for a copy.
func TestTransientMachineIDIsIgnored(t *testing.T) {
	dir := t.TempDir()
	boot, etc := filepath.Join(dir, "run"), filepath.Join(dir, "etc")
	if err := os.WriteFile(etc, []byte("abc\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if id := machineIDIn(boot, etc); id != "abc" {
		t.Errorf("a kept id: %q", id)
	}
	if err := os.Link(etc, boot); err != nil {
		t.Skip(err)
	}
	if id := machineIDIn(boot, etc); id != "" {
		t.Errorf("an id of this boot only: %q", id)
	}
}
