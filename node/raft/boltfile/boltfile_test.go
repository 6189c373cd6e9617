package boltfile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"
)

func TestDamageIsFoundBeforeAFileIsOpened(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x.db")
	db, err := bbolt.Open(path, 0o600, Options())
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(db.Update(func(tx *bbolt.Tx) error { _, err := tx.CreateBucket([]byte("b")); return err }), db.Close()); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	read := func(tx *bbolt.Tx) error {
		return tx.ForEach(func(_ []byte, b *bbolt.Bucket) error { return b.ForEach(func(_, _ []byte) error { return nil }) })
	}
	if err := View(path, read); err != nil {
		t.Fatalf("a whole file: %v", err)
	}
	page := os.Getpagesize()
	for what, text := range map[string][]byte{
		"cut":        whole[:2*page+1],
		"empty":      nil,
		"first head": append(make([]byte, page), whole[page:]...),
		"other head": append(append([]byte{}, whole[:page]...), append(make([]byte, page), whole[2*page:]...)...),
	} {
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := View(path, read); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: %v", what, err)
		}
	}
}
