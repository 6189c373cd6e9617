package consensus

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/node/machine/disk"
	"lanjobs/node/raft/raftstore"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
	"lanjobs/transport/raftnet"
)

func TestRaftOnRealStores(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		clock := memnet.NewClock()
		cfg := raftstore.Config{DataDir: t.TempDir(), Self: "n1", Log: silent}
		took, err := disk.MeasureSync(cfg.DataDir, clock, 20)
		if err != nil {
			t.Fatal(err)
		}
		run := func(first bool) (*testFSM, error) {
			layer := raftnet.NewLayer(raftnet.LayerConfig{
				Self: "n1", Session: func() identity.Session { return identity.Session{} }, Clock: clock, Log: silent,
			})
			defer layer.Close()
			trans := raftnet.NewTransport(layer)
			stores, err := raftstore.Open(cfg)
			if err != nil {
				return nil, err
			}
			defer stores.Close()
			conf := RaftConfig("n1", 1, took[len(took)-1], silent)
			if err := Bootstrap(conf, stores, trans); (err == nil) != first {
				t.Errorf("founded, the first time: %v: %v", first, err)
			}
			machine := &testFSM{}
			r, err := Start(conf, machine, stores, trans)
			if err != nil {
				return nil, err
			}
			until(10*time.Second, func() bool { _, leads := leadership(r); return leads })
			err = waitFuture(t.Context(), clock, r.Apply([]byte("x"), time.Second), 5*time.Second)
			return machine, errors.Join(err, Stop(t.Context(), r, stores, trans, clock))
		}
		for i := range 3 {
			machine, err := run(i == 0)
			if err != nil || len(machine.applied) != i+1 {
				t.Errorf("run %d: %s, %v", i, machine.state(), err)
			}
			text, err := os.ReadFile(filepath.Join(cfg.DataDir, "raft.mark"))
			var mark struct{ Index, Term uint64 }
			if err = errors.Join(err, json.Unmarshal(text, &mark)); err != nil || mark.Index < uint64(3+2*i) || mark.Term == 0 {
				t.Errorf("mark %+v, %v", mark, err)
			}
		}
		time.Sleep(time.Minute)
	})
}

func TestRaftConfigFollowsTempoAndDisk(t *testing.T) {
	for _, c := range []struct {
		tempo     float64
		worst     time.Duration
		heartbeat time.Duration
		lease     time.Duration
	}{
		{1, 0, 500 * time.Millisecond, 500 * time.Millisecond},
		{1, 200 * time.Millisecond, 500 * time.Millisecond, 500 * time.Millisecond},
		{3, 200 * time.Millisecond, 1500 * time.Millisecond, 1500 * time.Millisecond},
		{1, 400 * time.Millisecond, time.Second, time.Second},
		{0, 0, 500 * time.Millisecond, 500 * time.Millisecond},
	} {
		got := RaftConfig("n1", c.tempo, c.worst, silent)
		if got.HeartbeatTimeout != c.heartbeat || got.ElectionTimeout != c.heartbeat || got.LeaderLeaseTimeout != c.lease {
			t.Errorf("%+v: %s, %s, %s", c, got.HeartbeatTimeout, got.ElectionTimeout, got.LeaderLeaseTimeout)
		}
		if got.LeaderLeaseTimeout < 2*c.worst || got.TrailingLogs < 10_240 || got.ShutdownOnRemove || got.PreVoteDisabled {
			t.Errorf("%+v: %+v", c, got)
		}
		if err := raft.ValidateConfig(got); err != nil {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestVariableOfTestsRaisesTheTempo(t *testing.T) {
	for value, want := range map[string]float64{"5": 5, "1": 2, "": 2, "fast": 2} {
		t.Setenv(TestTempoVariable, value)
		if got := Tempo(RaftConfig("n1", 2, 0, silent)); got != want {
			t.Errorf("%q: tempo %v, want %v", value, got, want)
		}
	}
}

func TestOnlyVoterLeadsWithoutWaitingForATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, "a", "b")
		defer l.close()
		voter, standBy := l.nodes["a"], l.nodes["b"]
		l.bootstrap("a")
		l.start("a", "b")
		synctest.Wait()
		if l.leads() != voter {
			t.Fatal("the founder does not lead at once")
		}

		err := voter.raft.AddNonvoter("b", "b", 0, 0).Error()
		if err != nil || !l.level(time.Minute) {
			t.Fatalf("b has not become a stand-by: %v", err)
		}
		voter.crash()
		standBy.crash()
		l.start("b")
		synctest.Wait()
		if state := standBy.raft.State(); state != raft.Follower {
			t.Errorf("the stand-by starts as a %s", state)
		}
		l.start("a")
		synctest.Wait()
		if l.leads() != voter {
			t.Error("the only voter does not lead at once after a restart")
		}
	})
}

// badStore has a log whose entries make bbolt panic.
type badStore struct{ raftstore.Backend }

func (badStore) LastIndex() (uint64, error)     { return 5, nil }
func (badStore) GetLog(uint64, *raft.Log) error { panic("page 7: invalid page type") }

func TestStartReturnsAnErrorWhereRaftPanics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		layer := raftnet.NewLayer(raftnet.LayerConfig{Self: "n1", Clock: memnet.NewClock(), Log: silent})
		defer layer.Close()
		trans := raftnet.NewTransport(layer)
		defer trans.Close()
		stores := &raftstore.Stores{Store: badStore{ramStore{raft.NewInmemStore()}}, Snapshots: raft.NewInmemSnapshotStore()}
		_, err := Start(RaftConfig("n1", 1, 0, silent), &testFSM{}, stores, trans)
		if lost, ok := errors.AsType[*raftstore.LostError](err); !ok || lost.Reason != raftstore.Damaged {
			t.Errorf("%v", err)
		}
	})
}
