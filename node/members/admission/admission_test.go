package admission

import (
	"context"
	"errors"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// copyOfLedger is the ledger of a leader that commits nothing.
type copyOfLedger struct{ *fsm.State }

func (copyOfLedger) Leading() bool             { return true }
func (l copyOfLedger) Read(f func(*fsm.State)) { f(l.State) }
func (copyOfLedger) Propose(context.Context, fsm.Command) (fsm.Result, error) {
	return fsm.Result{}, task.ErrNoLeader
}

// Only a member may ask for a new id, and that id must be unused.
func TestOnlyMembersMayRejoin(t *testing.T) {
	s := fsm.New()
	s.ApplyEntry(1, &fsm.Entry{Commands: []fsm.Command{&fsm.InitCluster{ID: "c", Name: "home"}, &fsm.AdmitNode{Node: "in", Name: "in"}, &fsm.AdmitNode{Node: "out", Name: "out"},
		&fsm.SetNode{Node: "out", Action: fsm.NodeRemove}}})
	a := &Admission{Ledger: copyOfLedger{s}}
	for _, c := range []struct{ from, id task.NodeID }{{"out", "new"}, {"stranger", "new"}, {"in", "in"}, {"in", "out"}} {
		if _, err := a.Rejoin(t.Context(), c.from, &transport.RejoinRequest{Info: task.NodeInfo{ID: c.id}}); err == nil || errors.Is(err, task.ErrInvalid) || errors.Is(err, task.ErrNoLeader) {
			t.Errorf("%s may be %s: %v", c.from, c.id, err)
		}
	}
	if _, err := a.Rejoin(t.Context(), "in", &transport.RejoinRequest{Info: task.NodeInfo{ID: "new"}, CSR: "none"}); !errors.Is(err, task.ErrInvalid) {
		t.Errorf("without a key: %v", err)
	}
}

// The hint for a duplicate name must not suggest removing a machine that is online.
func TestAdviceOnATakenName(t *testing.T) {
	for online, removes := range map[bool]bool{true: false, false: true} {
		p := task.Explain(nameTaken("home", task.NodeInfo{Name: "mac"}, online))
		if strings.Contains(p.Hint, "lanjobs node rm mac") != removes || !strings.Contains(p.Hint, "--node-name") {
			t.Errorf("online %v: %s", online, p.Hint)
		}
	}
}

func TestRejoinKeepsADrain(t *testing.T) {
	checkRejoinKeepsADrain(t, false)
}

// A person may remove the old id before the second request.
func TestFirstStepOfARejoinKeepsADrain(t *testing.T) {
	checkRejoinKeepsADrain(t, true)
}

func checkRejoinKeepsADrain(t *testing.T, keepOldID bool) {
	atReception(t, 2, func(r *reception) {
		r.apply(&fsm.SetNode{Node: "old1", Action: fsm.NodeDrain})
		for old, want := range map[task.NodeID]bool{"old0": false, "old1": true} {
			q := r.request(string(old))
			if _, err := r.Rejoin(r.t.Context(), old, &transport.RejoinRequest{Info: q.Info, CSR: q.CSR, KeepOldID: keepOldID}); err != nil {
				r.t.Fatal(err)
			}
			if got := r.state.Nodes.Get(q.Info.ID).Draining; got != want {
				r.t.Errorf("the successor of %s is drained: %v", old, got)
			}
		}
	})
}
