package system

import (
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"
)

// Commands learn from the lock of its database whether a node has ended.
func TestLockFileSeesAnOpenDatabase(t *testing.T) {
	file := filepath.Join(t.TempDir(), "node.db")
	db, err := bbolt.Open(file, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, free, err := LockFile(file); free || err != nil {
		t.Fatalf("while the database is open: free %t, %v", free, err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		unlock, free, err := LockFile(file)
		if !free || err != nil {
			t.Fatalf("after it was closed: free %t, %v", free, err)
		}
		if _, free, err := LockFile(file); free || err != nil {
			t.Errorf("locked twice: free %t, %v", free, err)
		}
		unlock()
	}
}
