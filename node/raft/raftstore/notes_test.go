package raftstore

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
)

// lanjobs 0.9 takes the notes for a user's files. When it leaves a cluster, they stay in the folder of the next one.
func TestNotesOfAnotherStoreAreIgnored(t *testing.T) {
	cfg := Config{DataDir: t.TempDir(), Self: "n1", Log: slog.New(slog.DiscardHandler)}
	old, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	old.Notes.SetApplied([]byte("a record"))
	err = errors.Join(old.Notes.SetSplit([]byte("two sides")), old.Close(), os.Remove(cfg.markFile()), os.Remove(filepath.Join(cfg.dir(), "raft.db")))
	if err != nil {
		t.Fatal(err)
	}
	next, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer next.Close()
	split, err := next.Notes.Split()
	if applied := next.Notes.Applied(); err != nil || applied != nil || split != nil {
		t.Errorf("the new store has the notes %q and %q: %v", applied, split, err)
	}
}
