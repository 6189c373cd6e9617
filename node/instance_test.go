package node

import (
	"errors"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node/machine/disk"
	"lanjobs/node/machine/gpus"
	"lanjobs/node/machine/local"
	"lanjobs/node/machine/notices"
	"lanjobs/node/members/control"
	"lanjobs/node/raft/consensus"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// bareInstance is a machine of a cluster without network and Raft, whose ledger has applied some commands.
func bareInstance(t *testing.T, cmds ...fsm.Command) *instance {
	t.Helper()
	id := identity.New("here")
	id.Cluster.Name = "home"
	cfg := local.DefaultConfig()
	cfg.DataDir = t.TempDir()
	m := &instance{disk: disk.NewMonitor(cfg.Clock, nil), cfg: cfg, identity: id, status: notices.NewBoard(cfg.Log), life: newLifecycle(cfg.Clock)}
	m.gpus = gpus.Find(t.Context(), gpus.ThisSystem(), "none", cfg.Clock)
	if err := m.openNetwork(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := m.close(); err != nil {
			t.Error(err)
		}
	})
	l := consensus.NewLedger(consensus.LedgerConfig{Clock: m.cfg.Clock, Log: m.cfg.Log, Events: func([]task.Event) {}})
	for i, c := range cmds {
		r, ok := l.Apply(&raft.Log{Index: uint64(i + 1), Type: raft.LogCommand, Data: (&fsm.Entry{Commands: []fsm.Command{c}}).Encode()}).([]fsm.Result)
		if !ok || r[0].Err != nil {
			t.Fatalf("%T: %v", c, r)
		}
	}
	m.core = &Core{Ledger: l, digests: &consensus.Digests{}}
	m.built.Store(m.core)
	m.sleep = m.newSleepWatch()
	return m
}

func TestAStreamOfARemovedNodeIsRefused(t *testing.T) {
	m := bareInstance(t, &fsm.InitCluster{ID: "c", Name: "home"}, &fsm.AdmitNode{Node: "in", Name: "in"}, &fsm.AdmitNode{Node: "out", Name: "out"},
		&fsm.SetNode{Node: "out", Action: fsm.NodeRemove})
	if m.net.Layer.Admit == nil {
		t.Fatal("nobody is refused")
	}
	if err := m.net.Layer.Admit("in", identity.Session{}); err != nil {
		t.Errorf("a member is refused: %v", err)
	}
	if err := m.net.Layer.Admit("out", identity.Session{}); !errors.Is(err, transport.ErrRemoved) {
		t.Errorf("a removed node: %v", err)
	}
}

// A node counts as removed only if another node says so. Its own refusals of removed peers give the same error.
func TestOnlyARefusalAsRemovedExcludesANode(t *testing.T) {
	for _, c := range []struct {
		name   string
		by, to string
		reason error
		out    bool
	}{
		{"told by a member", "a", "", transport.ErrRemoved, true},
		{"told by a member, with more words", "a", "", errors.Join(transport.ErrRemoved, errors.New("at 7")), true},
		{"refuses a removed one itself", "", "a", transport.ErrRemoved, false},
		{"of another cluster", "a", "", identity.ErrWrongCluster, false},
		{"a node that starts", "a", "", transport.ErrNotRunning, false},
		{"about a third", "a", "b", transport.ErrRemoved, false},
	} {
		m := bareInstance(t)
		if m.net.Layer.Refused == nil {
			t.Fatal("nobody hears of refusals")
		}
		r := &transport.Refusal{By: task.NodeID(c.by), To: task.NodeID(c.to), Reason: c.reason}
		if c.by == "" {
			r.By = m.identity.NodeID
		}
		if c.to == "" {
			r.To = m.identity.NodeID
		}
		m.net.Layer.Refused(r)
		m.net.Layer.Refused(r) // each connection attempt repeats the refusal
		select {
		case <-m.status.Left():
			if !c.out {
				t.Errorf("%s: put out", c.name)
			}
		default:
			if c.out {
				t.Errorf("%s: not put out", c.name)
			}
		}
		said := strings.Join(m.notices(), "\n")
		if c.out != strings.Contains(said, "This machine was removed from \"home\", says a.") || c.out != strings.Contains(said, "lanjobs join MACHINE --replace") {
			t.Errorf("%s: status says %q", c.name, said)
		}
	}
}

func TestExcludedNodeDoesNotCallTheLeader(t *testing.T) {
	m := bareInstance(t)
	c := control.New(control.Config{Out: m.status.Exclusion, Known: func() task.NodeID { return "leader" }, Caller: m.net.Caller})
	if err := c.Do(t.Context(), transport.MethodPing, nil, nil); !errors.Is(err, task.ErrNoLeader) {
		t.Errorf("before: %v", err)
	}
	m.status.Exclude(task.NewProblem(task.ErrNotAllowed, "Put out.", ""))
	if err := c.Do(t.Context(), transport.MethodPing, nil, nil); !errors.Is(err, task.ErrNotAllowed) {
		t.Errorf("after: %v", err)
	}
}
