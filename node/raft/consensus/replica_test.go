package consensus

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/transport/memnet"
)

// soleLeader starts a Raft in memory, with the one voter "a", and waits until it leads.
func soleLeader(t *testing.T, machine raft.FSM, snapshots raft.SnapshotStore) (*raft.Raft, *raft.InmemTransport) {
	cfg, store := raft.DefaultConfig(), raft.NewInmemStore()
	cfg.LocalID, cfg.LogOutput = "a", io.Discard
	addr, wire := raft.NewInmemTransport("a")
	library, err := raft.NewRaft(cfg, machine, store, store, snapshots, wire)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { library.Shutdown() })
	if err := library.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: addr}}}).Error(); err != nil {
		t.Fatal(err)
	}
	<-library.LeaderCh()
	return library, wire
}

func TestOnlyALongLogGetsASnapshotBeforeARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		snapshots := raft.NewInmemSnapshotStore()
		library, _ := soleLeader(t, &raft.MockFSM{}, snapshots)
		r := &Replica{Clock: memnet.NewClock(), Library: library}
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

func TestSnapshotCanFollowAChangeOfMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ledger := NewLedger(LedgerConfig{SyncEvents: func() error { return nil }})
		library, _ := soleLeader(t, ledger, raft.NewInmemSnapshotStore())
		if err := errors.Join(library.Barrier(0).Error(), library.AddVoter("a", "a", 0, 0).Error(), library.Snapshot().Error()); err != nil {
			t.Error(err)
		}
	})
}

// Raft sets its state to follower when it answers a request of a newer term, even if it was shut down while it read that request.
func TestClosedReplicaStaysEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		library, wire := soleLeader(t, &raft.MockFSM{}, raft.NewInmemSnapshotStore())
		r := &Replica{Late: func() bool { return false }, Library: library, end: func() error { return library.Shutdown().Error() }}
		if r.Ended() || !r.Leads() {
			t.Fatalf("before Close: ended %v, leads %v", r.Ended(), r.Leads())
		}
		library.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
			if _, reads := o.Data.(raft.RequestVoteRequest); reads {
				library.Shutdown()
			}
			return false
		}))
		_, peer := raft.NewInmemTransport("b")
		peer.Connect("a", wire)
		vote := &raft.RequestVoteRequest{ProtocolVersion: raft.ProtocolVersionMax, Term: 99}
		if err := errors.Join(peer.RequestVote("a", "a", vote, &raft.RequestVoteResponse{}), r.Close()); err != nil {
			t.Fatal(err)
		}
		if !r.Ended() || r.Leads() || r.LeaderID() != "" {
			t.Errorf("after Close, with Raft as %v: ended %v, leads %v, leader %q", library.State(), r.Ended(), r.Leads(), r.LeaderID())
		}
	})
}
