//go:build unix

package local

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/task/runner/files"
)

func TestLeavingTakesTheOutsideFolderAside(t *testing.T) {
	top := t.TempDir()
	data := filepath.Join(top, "my data")
	const done = "/runner/setup/0123456789abcdef0123.done"
	if err := errors.Join(files.MoveOutside(data+"/runner", top), os.WriteFile(data+done, nil, 0o600), SetAside(data)); err != nil {
		t.Fatal(err)
	}
	_, err := os.Stat(data + "/aside-1" + done)
	if left, _ := os.ReadDir(top); err != nil || len(left) != 1 {
		t.Errorf("%v are left: %v", left, err)
	}
}
