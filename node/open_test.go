package node

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"lanjobs/fsm"
	"lanjobs/node/joining"
	"lanjobs/node/local"
	"lanjobs/task"
)

// A node refuses to start, and changes nothing, if a newer version wrote node.db, identity.json, the log or a snapshot.
func TestNewerFormatIsRefusedWithoutChanges(t *testing.T) {
	listen := loopbackPort(t)
	used := usedFolder(t, listen)
	for name, later := range map[string]func(t *testing.T, dir string){
		"node.db": func(t *testing.T, dir string) {
			s, err := bbolt.Open(filepath.Join(dir, local.StoreFile), 0o600, nil)
			if err != nil {
				t.Fatal(err)
			}
			err = s.Update(func(tx *bbolt.Tx) error {
				meta := tx.Bucket([]byte("meta"))
				return errors.Join(meta.Put([]byte("format"), []byte{0, 0, 0, 0, 0, 0, 0, 99}), meta.Put([]byte("version"), []byte("9.9.9")))
			})
			if err := errors.Join(err, s.Close()); err != nil {
				t.Fatal(err)
			}
		},
		"identity.json": func(t *testing.T, dir string) {
			path := filepath.Join(dir, "identity.json")
			b, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(strings.Replace(string(b), `"format": 1`, `"format": 99`, 1)), 0o600); err != nil {
				t.Fatal(err)
			}
		},
		"log": func(t *testing.T, dir string) {
			b, err := raftboltdb.NewBoltStore(filepath.Join(dir, "raft", "raft.db"))
			if err != nil {
				t.Fatal(err)
			}
			last, err := b.LastIndex()
			if err == nil {
				err = b.StoreLog(laterEntry(last + 1))
			}
			if err := errors.Join(err, b.Close()); err != nil {
				t.Fatal(err)
			}
		},
		"snapshot": func(t *testing.T, dir string) {
			folder := filepath.Join(dir, "raft", "snapshots", "2-900-1")
			err := errors.Join(os.MkdirAll(folder, 0o700), os.WriteFile(filepath.Join(folder, "meta.json"), []byte(`{"Index": 900}`), 0o600),
				os.WriteFile(filepath.Join(folder, "state.bin"), []byte("LANJOBS\x01\x63and what follows"), 0o600))
			if err != nil {
				t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := copyFolder(t, used)
			later(t, dir)
			before := contents(t, dir)
			cfg := founderConfig(t, dir, listen)
			_, err := Open(t.Context(), cfg)
			p, ok := errors.AsType[*task.Problem](err)
			if !ok || !errors.Is(err, task.ErrConflict) || !strings.Contains(p.Detail, "this is lanjobs 0.1.0") || !strings.Contains(p.Detail, "Nothing was changed") || !strings.Contains(p.Hint, "lanjobs help upgrade") {
				t.Fatalf("%v", err)
			}
			if name == "node.db" && !strings.Contains(p.Detail, "lanjobs 9.9.9") {
				t.Errorf("it does not say by whom: %s", p.Detail)
			}
			after := contents(t, dir)
			for f, b := range before {
				if after[f] != b && f != "node.db" { // bbolt may rewrite pages without changing their content
					t.Errorf("%s was changed", f)
				}
			}
			if len(after) != len(before) {
				t.Errorf("there were %d files, now %d", len(before), len(after))
			}
		})
	}
}

// contents returns the content of every file in a folder.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	out := map[string]string{}
	if err := filepath.WalkDir(dir, func(path string, e os.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			b, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			out[strings.TrimPrefix(path, dir+"/")] = string(b)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return out
}

// laterEntry returns a log entry in the format of a newer version.
func laterEntry(index uint64) *raft.Log {
	data := (&fsm.Batch{}).Encode()
	data[0]++
	return &raft.Log{Index: index, Term: 2, Type: raft.LogCommand, Data: data}
}

// A stopped node can be restarted with the flags of its last start.
func TestStartFlagsAreKept(t *testing.T) {
	cfg := local.DefaultConfig()
	cfg.DataDir, cfg.Slots = t.TempDir(), 77
	for _, want := range [][]string{{"--slots", "77"}, nil} {
		n, err := Open(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		if err := n.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got, err := local.StartFlags(cfg.DataDir); err != nil || !slices.Equal(got, want) {
			t.Errorf("have %q, want %q (%v)", got, want, err)
		}
		cfg.Slots = local.DefaultConfig().Slots
	}
}

// The Raft of a plain worker never knows a leader. That is no outage.
func TestAWorkerReportsNoOutage(t *testing.T) {
	_, addr, token := portOfCluster(t)
	cfg := founderConfig(t, t.TempDir(), loopbackPort(t))
	cfg.Name = "worker"
	if _, err := joining.WithToken(t.Context(), cfg, addr, token("").String(), true); err != nil {
		t.Fatal(err)
	}
	m, err := openMachine(t.Context(), cfg, false)
	if err != nil {
		t.Fatal(err)
	}
	if d := m.outage.Leaderless(); d != 0 {
		t.Errorf("the worker has missed a leader for %v", d)
	}
	if err := m.close(); err != nil {
		t.Error(err)
	}
}
