package identity_test

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"lanjobs/transport/identity"
)

func TestNewFolderIsPrivate(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	if err := identity.MakeFolder(dir); err != nil {
		t.Fatal(err)
	}
	if err := identity.SecureFolder(dir); err != nil {
		t.Error(err)
	}
	if who := identity.SharedWith(dir); len(who) > 0 {
		t.Errorf("open to %v", who)
	}
	if info, err := os.Stat(dir); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o700 {
		t.Errorf("%v, %v", info, err)
	}
}
