//go:build unix

package nodeadmin

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/cli/localnode/host"
	"lanjobs/cli/localnode/service"
)

// TestServiceLogFollowsNoLink: root creates the log in a folder that may belong to another user.
func TestServiceLogFollowsNoLink(t *testing.T) {
	who := &host.Account{Name: "anna", UID: os.Getuid(), GID: os.Getgid()}
	dir := filepath.Join(t.TempDir(), "data")
	spec := service.Spec{User: "anna", DataDir: dir, LogFile: filepath.Join(dir, host.LogName)}
	for range 2 {
		if err := ownLog("darwin", spec, who); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Lstat(spec.LogFile); err != nil || info.Mode() != 0o600 {
			t.Errorf("%v, %v", info, err)
		}
	}
	elsewhere := filepath.Join(t.TempDir(), "elsewhere")
	if err := errors.Join(os.Remove(spec.LogFile), os.Symlink(elsewhere, spec.LogFile)); err != nil {
		t.Fatal(err)
	}
	err := ownLog("darwin", spec, who)
	if _, there := os.Lstat(elsewhere); !errors.Is(there, fs.ErrNotExist) {
		t.Errorf("made what the link names: %v, %v", err, there)
	}
}
