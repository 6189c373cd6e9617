package local

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.etcd.io/bbolt"

	"lanjobs/task"
)

func TestCheckFolderTellsOurDatabaseFromAnother(t *testing.T) {
	ours, theirs := t.TempDir(), t.TempDir()
	store, err := Open(ours)
	if err != nil {
		t.Fatal(err)
	}
	db, err := bbolt.Open(filepath.Join(theirs, StoreFile), 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	fill := func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucket([]byte("customers"))
		return err
	}
	damaged := os.WriteFile(filepath.Join(ours, "identity.json"), []byte("garbage"), 0o600)
	if err := errors.Join(db.Update(fill), db.Close(), store.Close(), damaged); err != nil {
		t.Fatal(err)
	}
	if err := CheckFolder(ours); err != nil {
		t.Errorf("a node with a damaged identity: %v", err)
	}
	if err := CheckFolder(theirs); !errors.Is(err, task.ErrConflict) || !strings.Contains(err.Error(), StoreFile) {
		t.Errorf("another program's database: %v", err)
	}
}
