package consensus

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/node/raft/raftstore"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
	"lanjobs/transport/raftnet"
)

// sizedFSM has snapshots of a fixed size.
type sizedFSM int

func (sizedFSM) Apply(*raft.Log) any           { return nil }
func (sizedFSM) Restore(r io.ReadCloser) error { return r.Close() }
func (f sizedFSM) Snapshot() (raft.FSMSnapshot, error) {
	return testSnapshot(make([]byte, f)), nil
}

const testEntry = 10_000

var testLimits = logLimits{cache: 3 * testEntry, leastKept: 10 * testEntry, mostKept: 40 * testEntry}

// writeLog starts a single voter on the stores in a folder, commits so many entries, and stops it. It returns how many entries the log had
// at the end, and at most.
func writeLog(t *testing.T, dir string, machine raft.FSM, limits logLimits, entries int) (left, most uint64) {
	clock := memnet.NewClock()
	layer := raftnet.NewLayer(raftnet.LayerConfig{Self: "n1", Session: func() identity.Session { return identity.Session{} }, Clock: clock, Log: silent})
	defer layer.Close()
	trans, cfg := raftnet.NewTransport(layer), RaftConfig("n1", 1, 0, silent)
	stores, err := raftstore.Open(raftstore.Config{DataDir: dir, Self: "n1", Log: silent})
	if err == nil && !stores.HasLog() {
		err = Bootstrap(cfg, stores, trans)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer stores.Close()
	r, err := start(cfg, machine, stores, trans, limits)
	if err != nil {
		t.Fatal(err)
	}
	until(10*time.Second, func() bool { _, leads := leadership(r); return leads })
	for range entries {
		if err := r.Apply(make([]byte, testEntry), time.Second).Error(); err != nil {
			t.Error(err)
		}
		synctest.Wait()
		first, _ := stores.Store.FirstIndex()
		left = r.LastIndex() - first + 1
		most = max(most, left)
	}
	if err := Stop(t.Context(), r, stores, trans, clock); err != nil {
		t.Error(err)
	}
	return left, most
}

func TestLogIsBoundedInBytes(t *testing.T) {
	tier.Slow(t)
	for name, c := range map[string]struct{ snapshot, least, most uint64 }{
		"a small ledger": {1, 10, 23},
		"a slow member finds as many entries as it took for the snapshot": {20, 20, 33},
		"a large ledger": {100, 40, 63},
	} {
		synctest.Test(t, func(t *testing.T) {
			if left, most := writeLog(t, t.TempDir(), sizedFSM(c.snapshot*testEntry), testLimits, 90); left < c.least || most > c.most || most < c.most-5 {
				t.Errorf("%s: the log had up to %d entries, and %d at the end; want %d to %d", name, most, left, c.least, c.most)
			}
		})
	}
}

func TestEntriesFromBeforeARestartCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		if left, _ := writeLog(t, dir, sizedFSM(1), defaultLogLimits, 40); left < 40 {
			t.Fatalf("%d entries", left)
		}
		if left, _ := writeLog(t, dir, sizedFSM(1), testLimits, 1); left > 15 {
			t.Errorf("%d entries are left", left)
		}
	})
}

func TestLogCacheIsBoundedAndForgetsReplacedEntries(t *testing.T) {
	l := newBoundedLog(&raftstore.Stores{Store: ramStore{raft.NewInmemStore()}, Snapshots: raft.NewInmemSnapshotStore()}, testLimits, nil)
	put := func(index uint64, letter string) {
		if err := l.StoreLog(&raft.Log{Index: index, Data: []byte(strings.Repeat(letter, testEntry))}); err != nil {
			t.Fatal(err)
		}
	}
	for i := range uint64(9) {
		put(i+1, "a")
	}
	if l.cached.get(7) != nil || l.cached.get(8) == nil {
		t.Errorf("the cache has %d entries, want the last 2", len(l.cached.list))
	}
	var e raft.Log
	if err := l.DeleteRange(8, 9); err != nil || l.GetLog(9, &e) == nil {
		t.Errorf("a deleted entry is still there: %v", err)
	}
	put(8, "b")
	put(8, "c")
	if err := l.GetLog(8, &e); err != nil || e.Data[0] != 'c' || l.stored.bytes != 8*sizeOf(&e) {
		t.Errorf("entry 8 is %.1s, and the log has %d bytes: %v", e.Data, l.stored.bytes, err)
	}
}
