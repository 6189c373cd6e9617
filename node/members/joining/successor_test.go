package joining

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/members/admission"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/task/folders/datadir"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// rejoinScene is a drained and labelled machine with a lost log, and a leader that has the real admission and ledger.
type rejoinScene struct {
	t       *testing.T
	dataDir string
	old     *identity.Identity
	state   *fsm.State
	leader  *admission.Admission

	commits  int
	cutAfter int // the number of the commit after which the call gets no answer
}

func newRejoinScene(t *testing.T) *rejoinScene {
	cluster, ca, err := identity.NewCluster("home")
	if err != nil {
		t.Fatal(err)
	}
	old := identity.New("pi")
	s := &rejoinScene{t: t, dataDir: t.TempDir(), old: old, state: fsm.New()}
	s.apply(&fsm.InitCluster{ID: cluster.ID, Name: "home", CACert: []byte(cluster.CACert), CAKey: ca.Marshal()})
	s.apply(&fsm.AdmitNode{Node: old.NodeID, Name: "pi"})
	s.apply(&fsm.SetNode{Node: old.NodeID, Action: fsm.NodeLabel, Labels: []task.KV{{Name: "disk", Value: "card"}}})
	s.apply(&fsm.SetNode{Node: old.NodeID, Action: fsm.NodeDrain})
	s.leader = admission.New(admission.Config{Cluster: cluster, Ledger: s, Clock: sysclock.New(), Log: slog.New(slog.DiscardHandler),
		Addresses: func(task.NodeID) []identity.Member { return nil }, Met: func(task.NodeID, discovery.Peer) {}})
	return s
}

func (s *rejoinScene) apply(c fsm.Command) fsm.Result {
	results, _ := s.state.ApplyEntry(s.state.Index+1, &fsm.Entry{Commands: []fsm.Command{c}})
	return results[0]
}

func (s *rejoinScene) Leading() bool           { return true }
func (s *rejoinScene) Read(f func(*fsm.State)) { f(s.state) }

func (s *rejoinScene) Propose(_ context.Context, c fsm.Command) (fsm.Result, error) {
	result := s.apply(c)
	s.commits++
	if s.commits == s.cutAfter {
		return fsm.Result{}, task.ErrNoLeader
	}
	return result, nil
}

// start does what one start of the machine does, and checks its error.
func (s *rejoinScene) start(want error) {
	s.t.Helper()
	err := replaceIdentity(s.dataDir, s.old, transport.RejoinRequest{}, func(q *transport.RejoinRequest) (*join.Reply, error) {
		return s.leader.Rejoin(s.t.Context(), s.old.NodeID, q)
	})
	if !errors.Is(err, want) {
		s.t.Fatalf("the rejoin ends with %v, want %v", err, want)
	}
}

func (s *rejoinScene) successorDir() string {
	return raftstore.Config{DataDir: s.dataDir}.SuccessorDir()
}

func (s *rejoinScene) load(dir string) *identity.Identity {
	s.t.Helper()
	self, err := identity.Load(dir)
	if err != nil {
		s.t.Fatal(err)
	}
	return self
}

func (s *rejoinScene) mustHaveRejoined() {
	s.t.Helper()
	self := s.load(s.dataDir)
	if !self.Member() || self.NodeID == s.old.NodeID {
		s.t.Fatal("the machine has no new certificate")
	}
	members := s.state.Nodes.Members()
	if len(members) != 1 || members[0].Info.ID != self.NodeID {
		s.t.Fatalf("the cluster has %d members, want only the new id", len(members))
	}
	if !members[0].Draining || len(members[0].Extra) != 1 {
		s.t.Error("the drain or the label is lost")
	}
	if _, err := os.Stat(s.successorDir()); err == nil {
		s.t.Error("a second copy of the key is left")
	}
}

func TestRejoinContinuesAfterAnyLostAnswer(t *testing.T) {
	undisturbed := newRejoinScene(t)
	undisturbed.start(nil)
	undisturbed.mustHaveRejoined()
	for commit := 1; commit <= undisturbed.commits; commit++ {
		t.Run(fmt.Sprint("commit ", commit), func(t *testing.T) {
			s := newRejoinScene(t)
			s.cutAfter = commit
			s.start(task.ErrNoLeader)
			if name := datadir.FirstForeign(os.DirFS(s.dataDir)); name != "" {
				t.Errorf("%s counts as a file of the user", name)
			}
			s.start(nil)
			s.mustHaveRejoined()
		})
	}
}

func TestRemovedMachineDoesNotRejoin(t *testing.T) {
	s := newRejoinScene(t)
	s.apply(&fsm.SetNode{Node: s.old.NodeID, Action: fsm.NodeRemove})
	s.start(task.ErrNotAllowed)
}

func TestRemovedSuccessorIsReplaced(t *testing.T) {
	s := newRejoinScene(t)
	s.cutAfter = 1
	s.start(task.ErrNoLeader)
	s.apply(&fsm.SetNode{Node: s.load(s.successorDir()).NodeID, Action: fsm.NodeRemove})
	s.start(nil)
	s.mustHaveRejoined()
}

func TestRejoinAfterACrashThatHasLeftTheUsedSuccessor(t *testing.T) {
	s := newRejoinScene(t)
	s.start(nil)
	s.old = s.load(s.dataDir)
	if err := s.old.Save(s.successorDir()); err != nil {
		t.Fatal(err)
	}
	s.start(nil)
	s.mustHaveRejoined()
}
