package raftstore

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

func newestState(t *testing.T, cfg Config) string {
	t.Helper()
	folders, err := readSnapshotFolders(cfg.snapshotDir(), "")
	check(t, err)
	return folders[0].stateFile()
}

func flipLastByte(t *testing.T, path string) {
	t.Helper()
	content, err := os.ReadFile(path)
	check(t, err)
	content[len(content)-1] ^= 1
	check(t, os.WriteFile(path, content, 0o600))
}

func TestOnlyDamageIsBlamedOnTheDisk(t *testing.T) {
	for name, c := range map[string]struct {
		change             func(*testing.T, Config)
		isLost, blamesDisk bool
	}{
		"nothing":                 {func(*testing.T, Config) {}, false, false},
		"an entry nobody reads":   {func(t *testing.T, cfg Config) { damageEntry(t, cfg, 15) }, false, false},
		"an entry that is needed": {func(t *testing.T, cfg Config) { damageEntry(t, cfg, 25) }, true, true},
		"a snapshot":              {func(t *testing.T, cfg Config) { flipLastByte(t, newestState(t, cfg)) }, false, true},
		"raft.mark":               {func(t *testing.T, cfg Config) { flipLastByte(t, cfg.markFile()) }, true, true},
		"a deleted snapshot":      {func(t *testing.T, cfg Config) { check(t, os.Remove(newestState(t, cfg))) }, false, false},
		"all snapshots deleted":   {func(t *testing.T, cfg Config) { check(t, os.RemoveAll(cfg.snapshotDir())) }, true, false},
		"a deleted folder":        {func(t *testing.T, cfg Config) { check(t, os.RemoveAll(cfg.dir())) }, true, false},
		"another store put back": {func(t *testing.T, cfg Config) {
			check(t, os.Rename(filepath.Join(ledgerStore(t, 30).dir(), "raft.db"), cfg.file()))
		}, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := ledgerStore(t, 30, 10, 20)
			s := mustOpen(t, cfg)
			check(t, s.Store.DeleteRange(1, 5), s.Close())
			c.change(t, cfg)
			s, err := Open(cfg)
			lost, isLost := errors.AsType[*LostError](err)
			if !isLost {
				check(t, err)
				check(t, s.Close())
			}
			blamesDisk := ReadRepairs(cfg).Unreported() > 0 || isLost && lost.BlamesDisk
			if isLost != c.isLost || blamesDisk != c.blamesDisk {
				t.Errorf("lost %v and blamed on the disk %v, want %v and %v: %v", isLost, blamesDisk, c.isLost, c.blamesDisk, err)
			}
		})
	}
}

func TestDamagedEntryBeneathASnapshotCountsOnce(t *testing.T) {
	cfg := ledgerStore(t, 30, 20)
	damageEntry(t, cfg, 15)
	for start, want := range []int{1, 0} {
		s := mustOpen(t, cfg)
		for range 2 {
			_ = s.Store.GetLog(15, &raft.Log{})
		}
		if got := s.Repairs.Unreported(); got != want {
			t.Errorf("start %d has %d unreported repairs, want %d", start, got, want)
		}
		s.Repairs.SetReported(1)
		check(t, s.Close())
	}
}

func TestRescueIsReportedAfterTheRestart(t *testing.T) {
	cfg := ledgerStore(t, 30)
	s := mustOpen(t, cfg)
	damageEntry(t, cfg, 25)
	snapshotOf(t, s, 30)
	s.AddRescue()
	check(t, s.Close())
	s = mustOpen(t, cfg)
	defer s.Close()
	_ = s.Store.GetLog(25, &raft.Log{})
	if got := s.Repairs.Unreported(); got != 1 {
		t.Errorf("%d repairs are unreported, want 1", got)
	}
}
