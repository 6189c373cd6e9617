package joining

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/node/machine/local"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/transport/identity"
)

// If the only machine of a cluster loses its log, the error gives advice and the data stays untouched.
func TestOnlyMemberCannotRejoin(t *testing.T) {
	cfg := local.DefaultConfig()
	cfg.DataDir, cfg.Name, cfg.Listen = filepath.Join(t.TempDir(), "data"), "here", "127.0.0.1:0"
	if _, err := CreateCluster(cfg, "home"); err != nil {
		t.Fatal(err)
	}
	before, err := identity.Load(cfg.DataDir)
	if err != nil {
		t.Fatal(err)
	}
	lost := &raftstore.LostError{Reason: raftstore.Damaged, Detail: "torn", Dir: "raft"}
	_, told := Rejoin(t.Context(), cfg, lost)
	if p, ok := errors.AsType[*task.Problem](told); !ok || !strings.Contains(p.Hint, "lanjobs leave --force") || !strings.Contains(p.Hint, "lanjobs backup restore") || !strings.Contains(p.Detail, "torn") {
		t.Errorf("told %+v", told)
	}
	if p, _ := errors.AsType[*task.Problem](explain(cfg, lost, errors.New("nobody answers"))); !strings.Contains(p.Hint, "nobody answers") || !strings.Contains(p.Hint, "--replace") {
		t.Errorf("told %+v", p)
	}
	after, err := identity.Load(cfg.DataDir)
	if err != nil || after.NodeID != before.NodeID {
		t.Errorf("it is %v now, %v", after, err)
	}
}

func TestOnlyADamagedLogLeavesTheNoteOfARepair(t *testing.T) {
	for name, c := range map[string]struct {
		lost                          raftstore.LostError
		hasDamagedSnapshot, wantsNote bool
	}{
		"damaged":                  {lost: raftstore.LostError{Reason: raftstore.Damaged, BlamesDisk: true}, wantsNote: true},
		"after a damaged snapshot": {lost: raftstore.LostError{Reason: raftstore.Behind}, hasDamagedSnapshot: true, wantsNote: true},
		"deleted":                  {lost: raftstore.LostError{Reason: raftstore.Missing}},
		"restored":                 {lost: raftstore.LostError{Reason: raftstore.Behind}},
	} {
		cfg := local.DefaultConfig()
		cfg.DataDir = t.TempDir()
		store := raftstore.Config{DataDir: cfg.DataDir, Log: cfg.Log}
		if c.hasDamagedSnapshot {
			raftstore.ReadRepairs(store).Add()
		}
		if _, err := setLogAside(cfg, &c.lost); err != nil {
			t.Fatal(err)
		}
		if hasNote := raftstore.ReadRepairs(store).Unreported() > 0; hasNote != c.wantsNote {
			t.Errorf("%s: the new store has a note: %v", name, hasNote)
		}
	}
}
