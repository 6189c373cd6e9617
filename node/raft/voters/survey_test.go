package voters

import (
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport/memnet"
	"lanjobs/transport/raftnet"
)

// allVoting is a Raft and a ledger whose members all vote.
type allVoting struct {
	Raft
	state *fsm.State
}

func (v allVoting) Read(f func(*fsm.State)) { f(v.state) }

func (v allVoting) Progress() (last, applied, term uint64) { return 1, 1, 1 }

func (v allVoting) Servers() []raft.Server {
	return task.Map(v.state.Nodes.Members(), func(n *fsm.Node) raft.Server { return raft.Server{ID: raft.ServerID(n.Info.ID), Suffrage: raft.Voter} })
}

func TestMemberThatIsTooOldIsNotChosenAsAVoter(t *testing.T) {
	cluster := allVoting{state: fsm.New()}
	for i, id := range []task.NodeID{"a", "b", "c"} {
		register := &fsm.RegisterNode{Info: task.NodeInfo{ID: id, Slots: 1, Voter: true}, Incarnation: 1}
		cluster.state.ApplyEntry(uint64(i+1), &fsm.Entry{Commands: []fsm.Command{register}})
	}
	for _, tooOld := range []bool{false, true} {
		clock := memnet.NewClock()
		m := &Manager{Self: "a", Clock: clock, Raft: cluster, Ledger: cluster,
			Lagging: func() map[task.NodeID]raftnet.Lag { return nil },
			Dials:   func(_, _ task.NodeID) bool { return true }, Travels: func() bool { return false },
			Blocked:   func(task.NodeID) bool { return false },
			Frozen:    func(task.NodeID) bool { return false },
			TooOld:    func(id task.NodeID) bool { return tooOld && id == "c" },
			WriteTime: func() time.Duration { return 0 }}
		noPings := func(task.NodeID, bool) bool { return true }
		chosen := chooseVoters(m.look(t.Context(), noPings, clock.Awake(), map[task.NodeID]time.Duration{}))
		if votes := slices.ContainsFunc(chosen, func(s seat) bool { return s.ID == "c" }); votes == tooOld {
			t.Errorf("too old: %v; chosen: %+v", tooOld, chosen)
		}
	}
}
