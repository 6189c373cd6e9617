package consensus

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/transport/memnet"
)

func TestOnlyALongLogGetsASnapshotBeforeARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		cfg, store, snapshots := raft.DefaultConfig(), raft.NewInmemStore(), raft.NewInmemSnapshotStore()
		cfg.LocalID, cfg.LogOutput = "a", io.Discard
		addr, wire := raft.NewInmemTransport("a")
		library, err := raft.NewRaft(cfg, &raft.MockFSM{}, store, store, snapshots, wire)
		check(err)
		defer library.Shutdown()
		check(library.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: addr}}}).Error())
		<-library.LeaderCh()
		r := &Replica{Config: Config{Clock: memnet.NewClock()}, Library: library}
		for _, entries := range []int{1, longReplay, 1} {
			for range entries {
				check(library.Apply(nil, 0).Error())
			}
			synctest.Wait()
			check(r.PrepareRestart(t.Context(), time.Minute))
			list, err := snapshots.List()
			check(err)
			if fresh := len(list) > 0 && list[0].Index == library.LastIndex(); fresh != (entries == longReplay) {
				t.Errorf("a snapshot after %d entries: %v", entries, fresh)
			}
		}
	})
}
