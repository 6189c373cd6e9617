package raftstore

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

var silent = slog.New(slog.DiscardHandler)

// storeAt is a store of node n1 in dir.
func storeAt(dir string) Config { return Config{DataDir: dir, Self: "n1", Log: silent} }

func mustOpen(t *testing.T, cfg Config) *Stores {
	t.Helper()
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// fill writes the log entries from first to last in batches, as a follower would, and stores the current term.
func fill(t *testing.T, s Backend, first, last uint64) {
	t.Helper()
	for i := first; i <= last; i += 10 {
		var batch []*raft.Log
		for k := i; k < i+10 && k <= last; k++ {
			batch = append(batch, &raft.Log{Index: k, Term: 3, Data: fmt.Appendf(nil, "entry %d %s", k, strings.Repeat("x", 200))})
		}
		if err := s.StoreLogs(batch); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.SetUint64(keyTerm, 3); err != nil {
		t.Fatal(err)
	}
}

// usedStore makes a data folder with a store of 100 entries that was closed in an orderly way.
func usedStore(t *testing.T) Config {
	t.Helper()
	cfg := storeAt(t.TempDir())
	s := mustOpen(t, cfg)
	fill(t, s.Store, 1, 100)
	if err := errors.Join(s.Mark(3, 90), s.Close()); err != nil {
		t.Fatal(err)
	}
	return cfg
}

func TestStorePersistsEntries(t *testing.T) {
	cfg := usedStore(t)
	s := mustOpen(t, cfg)
	defer s.Close()
	var e raft.Log
	if err := s.Store.GetLog(57, &e); err != nil || e.Term != 3 || !strings.HasPrefix(string(e.Data), "entry 57 ") {
		t.Errorf("%+v, %v", e, err)
	}
	if !s.HasLog() {
		t.Error("a store with entries has no log")
	}
	// DeleteRange must delete every entry. bbolt's cursor once skipped every second one.
	if err := s.Store.DeleteRange(1, 70); err != nil {
		t.Fatal(err)
	}
	for i := uint64(1); i <= 100; i++ {
		if err := s.Store.GetLog(i, &e); errors.Is(err, raft.ErrLogNotFound) != (i <= 70) {
			t.Fatalf("entry %d: %v", i, err)
		}
	}
}

func TestEmptyStoreIsNew(t *testing.T) {
	cfg := storeAt(t.TempDir())
	for range 3 { // an unused store stays new when it is reopened
		s := mustOpen(t, cfg)
		if s.HasLog() {
			t.Error("a new store has a log")
		}
		_ = s.Close()
	}
	// Simulate a crash after the store was created but before raft.mark was written.
	if err := os.Remove(cfg.markFile()); err != nil {
		t.Fatal(err)
	}
	_ = mustOpen(t, cfg).Close()
	if err := os.Truncate(cfg.file(), 0); err != nil {
		t.Fatal(err)
	}
	_ = os.Remove(cfg.markFile())
	_ = mustOpen(t, cfg).Close()
}

// reasonOf gives the reason of an ErrLost, "" for no error.
func reasonOf(t *testing.T, err error) Reason {
	t.Helper()
	if err == nil {
		return ""
	}
	a, ok := errors.AsType[*LostError](err)
	if !ok || !errors.Is(err, ErrLost) {
		t.Fatalf("not an amnesia: %v", err)
	}
	return a.Reason
}

func TestUnfinishedSnapshotsAreDeleted(t *testing.T) {
	cfg := usedStore(t)
	left := filepath.Join(cfg.dir(), "snapshots", "3-50-1.tmp")
	if err := os.MkdirAll(left, 0o700); err != nil {
		t.Fatal(err)
	}
	_ = mustOpen(t, cfg).Close()
	if _, err := os.Stat(left); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("still there: %v", err)
	}
}

func TestStoreInUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // wait for the file lock in virtual time
		cfg := usedStore(t)
		s := mustOpen(t, cfg)
		defer s.Close()
		if _, err := Open(cfg); !errors.Is(err, ErrLocked) || errors.Is(err, ErrLost) {
			t.Errorf("%v", err)
		}
	})
}

func TestCompactGivesSpaceBack(t *testing.T) {
	cfg := usedStore(t)
	s := mustOpen(t, cfg)
	fill(t, s.Store, 101, 2000)
	if err := errors.Join(s.Store.DeleteRange(1, 1990), s.Close()); err != nil {
		t.Fatal(err)
	}
	before, _ := os.Stat(cfg.file())
	if err := compactFile(cfg.file()); err != nil {
		t.Fatal(err)
	}
	after, _ := os.Stat(cfg.file())
	if after.Size()*4 > before.Size() {
		t.Errorf("%d bytes became %d", before.Size(), after.Size())
	}
	scan, err := inspect(cfg)
	if err != nil || scan.contiguousFrom != 1991 {
		t.Errorf("%+v, %v", scan, err)
	}
	for _, c := range []struct {
		used, size int64
		want       bool
	}{{10 << 20, 60 << 20, false}, {40 << 20, 70 << 20, false}, {10 << 20, 70 << 20, true}} {
		if got := (fileScan{used: c.used, size: c.size}).bloated(); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestSetAsideKeepsTheLastTwo(t *testing.T) {
	dir := t.TempDir()
	for i := range 4 {
		cfg := storeAt(dir)
		s := mustOpen(t, cfg)
		fill(t, s.Store, 1, 10)
		_ = s.Close()
		to, err := SetAside(dir)
		if err != nil || to != asideDir(dir, i+1) {
			t.Fatalf("%s, %v", to, err)
		}
		if _, err := os.Stat(filepath.Join(to, "raft.mark")); err != nil {
			t.Errorf("the mark did not go with it: %v", err)
		}
	}
	if left := asideNumbers(dir); fmt.Sprint(left) != "[3 4]" {
		t.Errorf("kept %v", left)
	}
	if _, err := SetAside(dir); err != nil { // the folder holds at most raft.mark
		t.Errorf("%v", err)
	}
}
