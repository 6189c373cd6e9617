package raftstore

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/transport/identity"
)

// historyOf returns a ledger with a cluster that ends at entry 40 of term 4.
func historyOf(t *testing.T) *History {
	t.Helper()
	s := fsm.New()
	if r, _ := s.ApplyEntry(40, &fsm.Entry{Commands: []fsm.Command{&fsm.InitCluster{ID: "c1", Name: "home"}}}); r[0].Err != nil {
		t.Fatal(r[0].Err)
	}
	return &History{State: s, Index: 40, Term: 4}
}

// A prepared store is discarded while the identity has the old generation. With the new generation it replaces the old store, wherever a
// crash interrupted the switch.
func TestPreparedStoreNeedsMatchingIdentity(t *testing.T) {
	later := identity.NextGeneration(1)
	prepared := func(t *testing.T) (was, now Config) {
		was = usedStore(t)
		now = was
		now.Generation = later
		if err := WriteNext(now, historyOf(t)); err != nil {
			t.Fatal(err)
		}
		return was, now
	}
	check := func(t *testing.T, now Config) {
		t.Helper()
		for range 2 { // the second round checks the store after a restart
			s := mustOpen(t, now)
			h, err := s.newestSnapshot(fsm.New().Snapshot())
			if err != nil || h.Index != 40 || h.Term != 5 || h.State.Cluster.Name != "home" {
				t.Errorf("%+v, %v", h, err)
			}
			if last, _ := s.Store.LastIndex(); last != 0 {
				t.Errorf("entries up to %d of the old history are in the new one", last)
			}
			list, _ := s.Snapshots.List()
			if c := list[0].Configuration.Servers; len(c) != 1 || c[0].ID != "n1" || c[0].Suffrage != raft.Voter {
				t.Errorf("voters %v", c)
			}
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		}
		if _, err := os.Stat(filepath.Join(now.DataDir, "raft.lost-1", "raft.db")); err != nil {
			t.Error("the old log is not kept")
		}
		if _, err := os.Stat(now.nextDir()); !errors.Is(err, os.ErrNotExist) {
			t.Error("something is left beside the store")
		}
	}
	t.Run("never begun", func(t *testing.T) {
		was, now := prepared(t)
		s := mustOpen(t, was)
		defer s.Close()
		if last, _ := s.Store.LastIndex(); last != 100 {
			t.Errorf("the old log ends at %d", last)
		}
		if _, err := os.Stat(now.nextDir()); !errors.Is(err, os.ErrNotExist) {
			t.Error("it is still there")
		}
	})
	t.Run("begun", func(t *testing.T) { _, now := prepared(t); check(t, now) })
	t.Run("cut before it was whole", func(t *testing.T) {
		_, now := prepared(t)
		if err := os.Remove(filepath.Join(now.nextDir(), readyFile)); err != nil {
			t.Fatal(err)
		}
		// A real recovery never leaves this state. Even so, the recovered cluster must not use the old Raft log.
		s := mustOpen(t, now)
		defer s.Close()
		if s.HasLog() {
			t.Error("it has a log of another history")
		}
	})
	for cut := range 3 {
		t.Run("cut while it took its place", func(t *testing.T) {
			was, now := prepared(t)
			steps := []func() error{
				func() error { _, err := SetAside(was.DataDir); return err },
				func() error { return os.Rename(filepath.Join(now.nextDir(), "raft"), now.dir()) },
				func() error { return os.Rename(filepath.Join(now.nextDir(), "raft.mark"), now.markFile()) },
			}
			for _, step := range steps[:cut+1] {
				if err := step(); err != nil {
					t.Fatal(err)
				}
			}
			check(t, now)
		})
	}
}

// A machine that has switched to a newer generation starts with an empty log. A log that is newer than the identity counts as lost.
func TestAnEarlierLogIsSetAside(t *testing.T) {
	cfg := usedStore(t)
	cfg.Generation = identity.NextGeneration(1)
	s := mustOpen(t, cfg)
	if s.HasLog() {
		t.Error("the log of an earlier history is in use")
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(cfg.DataDir, "raft.lost-1", "raft.db")); err != nil {
		t.Error("the old log is not kept")
	}
	cfg.Generation = 1
	_, err := Open(cfg)
	if got := reasonOf(t, err); got != Other {
		t.Errorf("a later store under an earlier identity: %v", err)
	}
	cfg.Generation = identity.NextGeneration(1) // an independent recovery with the same generation number
	s, err = Open(cfg)
	if err == nil {
		defer s.Close()
		if s.HasLog() {
			t.Error("a log of another recovery is in use")
		}
	}
}
