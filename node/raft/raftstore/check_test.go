package raftstore

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"lanjobs/node/raft/boltfile"
)

func TestLostLogIsDetected(t *testing.T) {
	write := func(path string, b []byte) error { return os.WriteFile(path, b, 0o600) }
	for _, c := range []struct {
		name string
		do   func(Config) error
		want Reason
	}{
		{"nothing happened", func(Config) error { return nil }, ""},
		{"file gone", func(c Config) error { return os.Remove(c.file()) }, Missing},
		{"folder gone", func(c Config) error { return os.RemoveAll(c.dir()) }, Missing},
		{"file empty", func(c Config) error { return os.Truncate(c.file(), 0) }, Missing},
		{"file and mark gone, snapshots stay", func(c Config) error {
			snap := filepath.Join(c.dir(), "snapshots", "3-90-1")
			return errors.Join(os.Remove(c.file()), os.Remove(c.markFile()), os.MkdirAll(snap, 0o700), write(filepath.Join(snap, "meta.json"), []byte("{}")))
		}, Missing},
		{"mark gone", func(c Config) error { return os.Remove(c.markFile()) }, NoMark},
		{"mark empty", func(c Config) error { return write(c.markFile(), nil) }, NoMark},
		{"made anew by hand", func(c Config) error {
			_ = os.Remove(c.file())
			s, err := raftboltdb.NewBoltStore(c.file())
			return errors.Join(err, s.Close())
		}, Other},
		{"no Raft store at all", func(c Config) error { return write(c.file(), make([]byte, 100_000)) }, Damaged},
		{"both heads broken", func(c Config) error { return errors.Join(zero(c.file(), 0), zero(c.file(), 1)) }, Damaged},
		{"first head broken", func(c Config) error { return zero(c.file(), 0) }, Damaged},
		{"second head broken", func(c Config) error { return zero(c.file(), 1) }, Damaged},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := usedStore(t)
			if err := c.do(cfg); err != nil {
				t.Fatal(err)
			}
			s, err := Open(cfg)
			if got := reasonOf(t, err); got != c.want {
				t.Errorf("%q, not %q: %v", got, c.want, err)
			}
			if s != nil {
				_ = s.Close()
			}
		})
	}
}

func TestOutdatedOrForeignStoreIsRefused(t *testing.T) {
	cfg := storeAt(t.TempDir())
	s := mustOpen(t, cfg)
	fill(t, s.Store, 1, 50)
	_ = s.Close()
	old, err := os.ReadFile(cfg.file())
	if err != nil {
		t.Fatal(err)
	}
	s = mustOpen(t, cfg)
	fill(t, s.Store, 51, 100)
	_ = errors.Join(s.Mark(3, 90), s.Close())
	if err := os.WriteFile(cfg.file(), old, 0o600); err != nil { // restore an old copy of the store
		t.Fatal(err)
	}
	_, err = Open(cfg)
	if got := reasonOf(t, err); got != Behind {
		t.Errorf("an older copy: %v", err)
	}

	cfg = usedStore(t)
	cfg.Self = "n2"
	_, err = Open(cfg)
	if got := reasonOf(t, err); got != Other {
		t.Errorf("the store of n1 under the name n2: %v", err)
	}
}

// Entries that a new leader rolls back were never committed, so that is not a lost log.
func TestRolledBackLogIsNotLost(t *testing.T) {
	cfg := usedStore(t)
	s := mustOpen(t, cfg)
	_ = errors.Join(s.Store.DeleteRange(91, 100), s.Store.SetUint64(keyTerm, 4), s.Close())
	_ = mustOpen(t, cfg).Close()
}

// zero overwrites a page of a file.
func zero(path string, page int64) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(make([]byte, 4096), 4096*page)
	return errors.Join(err, f.Close())
}

// Whichever page of the file is zeroed: either the damage is noticed at opening, or it was in a page without use and everything
// can be read. Nothing panics.
func TestZeroedPageIsDetectedOrHarmless(t *testing.T) {
	cfg := usedStore(t)
	whole, err := os.ReadFile(cfg.file())
	if err != nil {
		t.Fatal(err)
	}
	noticed := 0
	for page := range int64(len(whole) / 4096) {
		if err := errors.Join(os.WriteFile(cfg.file(), whole, 0o600), zero(cfg.file(), page)); err != nil {
			t.Fatal(err)
		}
		s, err := Open(cfg)
		if err != nil {
			if got := reasonOf(t, err); got != Damaged && got != Other && got != Behind {
				t.Errorf("page %d: %v", page, err)
			}
			noticed++
			continue
		}
		if err := readAll(s); err != nil {
			t.Errorf("page %d was not noticed: %v", page, err)
		}
		_ = s.Close()
	}
	if noticed < 5 {
		t.Errorf("only %d of %d pages matter", noticed, len(whole)/4096)
	}
}

func TestTruncatedFileIsDetected(t *testing.T) {
	cfg := usedStore(t)
	whole, err := os.ReadFile(cfg.file())
	if err != nil {
		t.Fatal(err)
	}
	noticed := 0
	for size := 4096; size < len(whole); size += 4096 * 3 {
		if err := os.WriteFile(cfg.file(), whole[:size], 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := Open(cfg)
		if got := reasonOf(t, err); got != Damaged && got != "" {
			t.Errorf("cut at %d of %d: %v", size, len(whole), err)
		}
		if s == nil {
			noticed++
			continue
		}
		if err := readAll(s); err != nil {
			t.Errorf("cut at %d of %d and not noticed: %v", size, len(whole), err)
		}
		_ = s.Close()
	}
	if noticed < 5 {
		t.Errorf("only %d cuts matter", noticed)
	}
}

// readAll reads the entries of usedStore.
func readAll(s *Stores) error {
	for i := uint64(1); i <= 100; i++ {
		var e raft.Log
		if err := s.Store.GetLog(i, &e); err != nil || e.Index != i {
			return fmt.Errorf("entry %d is %+v: %w", i, e, err)
		}
	}
	return nil
}

// Control runs: without our checks, raft-boltdb opens the same damaged files without an error.
func TestUncheckedStoreLosesEntriesSilently(t *testing.T) {
	lastOf := func(path string) uint64 {
		s, err := raftboltdb.NewBoltStore(path)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		last, err := s.LastIndex()
		if err != nil {
			t.Fatal(err)
		}
		return last
	}
	empty := usedStore(t)
	if err := os.Truncate(empty.file(), 0); err != nil {
		t.Fatal(err)
	}
	if last := lastOf(empty.file()); last != 0 {
		t.Errorf("control: an empty file has entries up to %d", last)
	}

	// The transaction that wrote entry 101 was acknowledged, and then its meta page is lost.
	stale := usedStore(t)
	s := mustOpen(t, stale)
	if err := errors.Join(s.Store.StoreLog(&raft.Log{Index: 101, Term: 3}), s.Close()); err != nil {
		t.Fatal(err)
	}
	first, second := headOf(t, stale.file(), 0), headOf(t, stale.file(), 4096)
	page := int64(0)
	if second > first {
		page = 1
	}
	if err := zero(stale.file(), page); err != nil {
		t.Fatal(err)
	}
	if last := lastOf(stale.file()); last != 100 {
		t.Errorf("control: without its newest head the file has entries up to %d", last)
	}
}

func headOf(t *testing.T, path string, at int64) uint64 {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	tx, _, err := boltfile.ReadMeta(f, at)
	if err != nil {
		t.Fatal(err)
	}
	return tx
}

// snapshotOf writes a snapshot at an index.
func snapshotOf(t *testing.T, s *Stores, index uint64) {
	t.Helper()
	_, trans := raft.NewInmemTransport("")
	sink, err := s.Snapshots.Create(1, index, 3, raft.Configuration{}, 1, trans)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(sink, "[]"); err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestGapBetweenSnapshotAndLogIsDetected(t *testing.T) {
	cfg := usedStore(t)
	s := mustOpen(t, cfg)
	snapshotOf(t, s, 120) // the log ends at entry 100, but the snapshot covers the missing entries
	if m, err := readMark(cfg); err != nil || m.Index != 120 {
		t.Errorf("marked %+v, %v", m, err)
	}
	fill(t, s.Store, 121, 130)
	_ = s.Close()
	s = mustOpen(t, cfg)
	if err := s.Store.DeleteRange(1, 125); err != nil { // the log must have no gap after the snapshot
		t.Fatal(err)
	}
	_ = s.Close()
	_, err := Open(cfg)
	if got := reasonOf(t, err); got != Damaged {
		t.Errorf("entries 121 to 125 are missing: %v", err)
	}
}
