package files

import (
	"os"
	"testing"

	"lanjobs/task/system/systemtest/tier"
)

func TestFolderOfAnotherUserIsNotPrivate(t *testing.T) {
	tier.Medium(t)
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := checkPrivate(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.Chown(dir, os.Getuid()+1, -1); err != nil {
		t.Skip("giving a folder to another user needs root")
	}
	if checkPrivate(dir) == nil {
		t.Error("a folder of another user is accepted for sockets")
	}
}
