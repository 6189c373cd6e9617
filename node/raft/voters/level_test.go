package voters

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
	"lanjobs/transport/raftnet"
)

// stoppedCluster has the voters a, b and c of a release that is too old. a has started with today's program, and leads.
type stoppedCluster struct {
	Raft
	state   *fsm.State
	votes   map[task.NodeID]bool
	running map[task.NodeID]int // the level in the answer of each machine that runs
}

// oldProgram is the level in the answer of a program that is too old.
const oldProgram = 0

func newStoppedCluster(running map[task.NodeID]int) *stoppedCluster {
	c := &stoppedCluster{state: fsm.New(), votes: map[task.NodeID]bool{"a": true, "b": true, "c": true}, running: running}
	for id := range c.votes {
		c.apply(&fsm.RegisterNode{Info: task.NodeInfo{ID: id, Slots: 1, Voter: true, Level: task.OldestLevel - 1}, Incarnation: 1})
	}
	return c
}

func (c *stoppedCluster) apply(command fsm.Command) {
	c.state.ApplyEntry(c.state.Index+1, &fsm.Entry{Commands: []fsm.Command{command}})
}

func (c *stoppedCluster) Read(f func(*fsm.State)) { f(c.state) }

func (c *stoppedCluster) Progress() (last, applied, term uint64) { return 1, 1, 1 }

func (c *stoppedCluster) Servers() (servers []raft.Server) {
	for id, votes := range c.votes {
		suffrage := raft.Nonvoter
		if votes {
			suffrage = raft.Voter
		}
		servers = append(servers, raft.Server{ID: raft.ServerID(id), Suffrage: suffrage})
	}
	return servers
}

func (c *stoppedCluster) SetPart(_ context.Context, id task.NodeID, _, votes bool) error {
	c.votes[id] = votes
	return nil
}

// Call answers a ping. An old program goes on answering after the level has risen, as it does until it has applied that entry.
func (c *stoppedCluster) Call(_ context.Context, id task.NodeID, _ transport.Method, _, reply any) error {
	level, runs := c.running[id]
	if !runs {
		return task.ErrNoLeader
	}
	*reply.(*transport.PingReply) = transport.PingReply{LastIndex: 1, Level: level}
	return nil
}

// upgradedVotersAreMajority reports whether the cluster can commit without its old machines.
func (c *stoppedCluster) upgradedVotersAreMajority() bool {
	balance := 0
	for id, votes := range c.votes {
		switch {
		case !votes:
		case id == "a" || c.running[id] == fsm.Level:
			balance++
		default:
			balance--
		}
	}
	return balance > 0
}

func (c *stoppedCluster) manager() *Manager {
	never := func(task.NodeID) bool { return false }
	return New(Config{Self: "a", Clock: memnet.NewClock(), Log: slog.New(slog.DiscardHandler), Raft: c, Ledger: c, Caller: c,
		Lagging: func() map[task.NodeID]raftnet.Lag { return nil }, Blocked: never, Frozen: never,
		Dials: func(_, _ task.NodeID) bool { return true }, Travels: func() bool { return false },
		Unstalled: func() time.Duration { return 0 }, WriteTime: func() time.Duration { return 0 },
		Commit: func(_ context.Context, command fsm.Command) error { c.apply(command); return nil }})
}

func TestOldMembersNeverTakeTheMajorityWithThem(t *testing.T) {
	for name, running := range map[string]map[task.NodeID]int{
		"one is off":                 {"b": fsm.Level},
		"b is old":                   {"b": oldProgram, "c": fsm.Level},
		"c is old":                   {"b": fsm.Level, "c": oldProgram},
		"two are old":                {"b": oldProgram, "c": oldProgram},
		"one is old, and one is off": {"b": oldProgram},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newStoppedCluster(running)
			m := c.manager()
			m.Begin()
			for range 2 * voteGrace.Duration() / lookEvery {
				m.now.Load().improve(t.Context())
				if hasRisen := c.state.Nodes.Level() == fsm.Level; hasRisen && !c.upgradedVotersAreMajority() {
					t.Fatalf("%s: the level has risen, and the votes are %v", name, c.votes)
				}
				time.Sleep(lookEvery)
			}
			if level := c.state.Nodes.Level(); level != fsm.Level {
				t.Errorf("%s: the cluster stays at level %d, with the votes %v", name, level, c.votes)
			}
			for id, level := range running {
				if level == oldProgram && c.votes[id] {
					t.Errorf("%s: the old machine %s keeps its vote", name, id)
				}
			}
		})
	}
}
