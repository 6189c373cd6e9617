package node

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"lanjobs/fsm"
	"lanjobs/node/machine/local"
	"lanjobs/node/members/joining"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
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
		"log": func(t *testing.T, dir string) { addEntries(t, dir, laterEntry()) },
		"snapshot": func(t *testing.T, dir string) {
			addSnapshot(t, dir, "LANJOBS\x01\x63and what follows")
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
			unchanged(t, dir, before)
		})
	}
}

// A node refuses to start, and changes nothing, if an entry or a snapshot does not decode although its file is intact.
func TestUnreadableLedgerIsRefusedWithoutChanges(t *testing.T) {
	tier.Slow(t)
	listen := loopbackPort(t)
	used := usedFolder(t, listen)
	whole := (&fsm.Entry{Commands: []fsm.Command{&fsm.Elected{Node: "a"}}}).Encode()
	for name, damage := range map[string]func(t *testing.T, dir string) (named string){
		"an entry before good ones": func(t *testing.T, dir string) string {
			return fmt.Sprint("entry ", addEntries(t, dir, append([][]byte{whole[:len(whole)-1]}, slices.Repeat([][]byte{whole}, 100)...)...))
		},
		"a snapshot": func(t *testing.T, dir string) string { return addSnapshot(t, dir, "LANJOBS\x01\x01\x7f") },
		"a snapshot in a retired format": func(t *testing.T, dir string) string {
			addSnapshot(t, dir, "LANJOBS\x01\x03")
			return "format 3"
		},
		"an entry behind a snapshot that fails its checksum": func(t *testing.T, dir string) string {
			if err := os.WriteFile(filepath.Join(dir, "raft", "snapshots", addSnapshot(t, dir, "text"), "state.bin"), []byte("test"), 0o600); err != nil {
				t.Fatal(err)
			}
			return fmt.Sprint("entry ", addEntries(t, dir, []byte{}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := copyFolder(t, used)
			named := damage(t, dir)
			before, cfg := contents(t, dir), founderConfig(t, dir, listen)
			_, err := Open(t.Context(), cfg)
			if p, ok := errors.AsType[*task.Problem](err); !ok || !strings.Contains(p.Detail, named) || !strings.Contains(p.Hint, "lanjobs backup restore") {
				t.Fatalf("want %q and advice, got %v", named, err)
			}
			unchanged(t, dir, before)
			if f := CheckHere(t.Context(), cfg).Findings[0]; f.Level != apitype.LevelBad || !strings.Contains(f.Text, named) {
				t.Errorf("the doctor finds %+v", f)
			}
		})
	}
}

func unchanged(t *testing.T, dir string, before map[string]string) {
	t.Helper()
	after := contents(t, dir)
	for f, b := range before {
		if after[f] != b {
			t.Errorf("%s was changed", f)
		}
	}
	if len(after) != len(before) {
		t.Errorf("there were %d files, now %d", len(before), len(after))
	}
}

// addEntries appends entries to the log of a stopped node, and returns the index of the first.
func addEntries(t *testing.T, dir string, entries ...[]byte) (first uint64) {
	return addLogs(t, dir, task.Map(entries, func(data []byte) *raft.Log { return &raft.Log{Type: raft.LogCommand, Data: data} })...)
}

func addLogs(t *testing.T, dir string, logs ...*raft.Log) (first uint64) {
	t.Helper()
	b, err := raftboltdb.NewBoltStore(filepath.Join(dir, "raft", "raft.db"))
	if err != nil {
		t.Fatal(err)
	}
	last, err := b.LastIndex()
	for i, e := range logs {
		e.Index, e.Term = last+1+uint64(i), 2
	}
	if err := errors.Join(err, b.StoreLogs(logs), b.Close()); err != nil {
		t.Fatal(err)
	}
	return last + 1
}

// addSnapshot gives a stopped node a newest snapshot with a correct checksum, and returns its name.
func addSnapshot(t *testing.T, dir, content string) string {
	t.Helper()
	store, err := raft.NewFileSnapshotStore(filepath.Join(dir, "raft"), 5, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	sink, err := store.Create(1, 900, 900, raft.Configuration{}, 1, &raft.InmemTransport{})
	if err != nil {
		t.Fatal(err)
	}
	_, err = sink.Write([]byte(content))
	if err := errors.Join(err, sink.Close()); err != nil {
		t.Fatal(err)
	}
	return sink.ID()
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
func laterEntry() []byte {
	data := (&fsm.Entry{}).Encode()
	data[0] = fsm.Level + 1
	return data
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
	tier.Medium(t)
	_, addr, token := portOfCluster(t)
	cfg := founderConfig(t, t.TempDir(), loopbackPort(t))
	cfg.Name = "worker"
	if _, err := joining.WithToken(t.Context(), cfg, addr, token("").String(), true, nil); err != nil {
		t.Fatal(err)
	}
	m, err := openInstance(t.Context(), cfg, false)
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
