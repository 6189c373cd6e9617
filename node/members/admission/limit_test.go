package admission

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
	"lanjobs/transport/memnet"
)

const (
	tokenSecret = "secret"
	tokenUses   = 30
	commitTime  = 50 * time.Millisecond
)

// reception is the leader of a cluster with one join token. Its commits take time, and go on when their caller gives up.
type reception struct {
	*Admission
	t     *testing.T
	mu    sync.Mutex
	state *fsm.State
}

func atReception(t *testing.T, members int, test func(r *reception)) {
	synctest.Test(t, func(t *testing.T) {
		info, ca, err := identity.NewCluster("room")
		if err != nil {
			t.Fatal(err)
		}
		r := &reception{t: t, state: fsm.New()}
		r.apply(&fsm.InitCluster{ID: info.ID, Name: "room", CACert: []byte(info.CACert), CAKey: ca.Marshal()})
		r.apply(&fsm.CreateToken{ID: "t1", Hash: identity.HashSecret(tokenSecret), TTL: task.Hour, Uses: tokenUses})
		fill(r.state, members)
		r.Admission = New(Config{Cluster: info, Ledger: slowLedger{r}, Clock: memnet.NewClock(), Log: silent,
			Addresses: func(task.NodeID) []identity.Member { return nil }, Met: func(task.NodeID, discovery.Peer) {}})
		test(r)
	})
}

// fill admits machines until a cluster has a number of members.
func fill(s *fsm.State, members int) {
	entry := &fsm.Entry{}
	for i := len(s.Nodes.Members()); i < members; i++ {
		entry.Commands = append(entry.Commands, &fsm.AdmitNode{Node: task.NodeID(fmt.Sprint("old", i)), Name: fmt.Sprint("old", i)})
	}
	s.ApplyEntry(s.Index+1, entry)
}

func (r *reception) apply(c fsm.Command) fsm.Result {
	r.mu.Lock()
	defer r.mu.Unlock()
	results, _ := r.state.ApplyEntry(r.state.Index+1, &fsm.Entry{Commands: []fsm.Command{c}})
	return results[0]
}

type slowLedger struct{ *reception }

func (slowLedger) Leading() bool { return true }

func (l slowLedger) Read(f func(*fsm.State)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f(l.state)
}

func (l slowLedger) Propose(ctx context.Context, c fsm.Command) (fsm.Result, error) {
	applied := make(chan fsm.Result, 1)
	time.AfterFunc(commitTime, func() { applied <- l.apply(c) })
	select {
	case result := <-applied:
		return result, nil
	case <-ctx.Done():
		return fsm.Result{}, ctx.Err()
	}
}

func (r *reception) request(name string) *join.Request {
	i := identity.New(name)
	csr, err := i.CSR()
	if err != nil {
		r.t.Fatal(err)
	}
	return &join.Request{TokenSecret: tokenSecret, CSR: csr, NewestLevel: fsm.Level, Info: task.NodeInfo{ID: i.NodeID, Name: name, Level: task.OldestLevel}}
}

func (r *reception) expect(members, usesSpent int) {
	r.t.Helper()
	r.Ledger.Read(func(s *fsm.State) {
		if got, spent := len(s.Nodes.Members()), tokenUses-s.Tokens[0].Uses; got != members || spent != usesSpent {
			r.t.Errorf("%d members and %d uses spent, want %d and %d", got, spent, members, usesSpent)
		}
	})
}

func TestTwentyMachinesJoinAtOnce(t *testing.T) {
	for name, c := range map[string]struct {
		members, names, admitted int
		refusal                  error
		words                    string
	}{
		"all of them":        {members: 1, names: 20, admitted: 20},
		"clones of 2 images": {members: 1, names: 2, admitted: 2, refusal: task.ErrConflict, words: "Clones"},
		"for the last seats": {members: MaxMachines - 5, names: 20, admitted: 5, refusal: task.ErrNotAllowed, words: "at most 256"},
	} {
		t.Run(name, func(t *testing.T) {
			atReception(t, c.members, func(r *reception) {
				var joins sync.WaitGroup
				for i := range 20 {
					q := r.request(fmt.Sprint("pc", i%c.names))
					joins.Go(func() {
						if _, err := r.Join(r.t.Context(), "", q); err != nil {
							refused(r.t, err, c.refusal, c.words)
						}
					})
				}
				joins.Wait()
				r.expect(c.members+c.admitted, c.admitted)
			})
		})
	}
}

func TestAJoinThatIsGivenUpStillCounts(t *testing.T) {
	atReception(t, MaxMachines-1, func(r *reception) {
		ctx, cancel := context.WithTimeout(r.t.Context(), commitTime/2)
		defer cancel()
		_, _ = r.Join(ctx, "", r.request("first"))
		_, err := r.Join(r.t.Context(), "", r.request("second"))
		refused(r.t, err, task.ErrNotAllowed, "is full")
		r.expect(MaxMachines, 1)
	})
}

func TestAFullClusterRefusesOnlyNewMachines(t *testing.T) {
	atReception(t, MaxMachines-1, func(r *reception) {
		ctx, last, next := r.t.Context(), r.request("last"), r.request("next")
		for range 2 { // the first answer is lost
			if _, err := r.Join(ctx, "", last); err != nil {
				r.t.Fatal(err)
			}
		}
		again := r.request("old1")
		if _, err := r.Rejoin(ctx, "old1", &transport.RejoinRequest{Info: again.Info, CSR: again.CSR}); err != nil {
			r.t.Errorf("a member that has lost its log: %v", err)
		}
		stranger := *next
		stranger.TokenSecret = "wrong"
		if _, err := r.Join(ctx, "", &stranger); err == nil || strings.Contains(err.Error(), "full") {
			r.t.Errorf("without a valid token: %v", err)
		}
		_, err := r.Join(ctx, "", next)
		refused(r.t, err, task.ErrNotAllowed, "node rm")
		r.expect(MaxMachines, 1)
		r.apply(&fsm.SetNode{Node: "old2", Action: fsm.NodeRemove})
		if _, err := r.Join(ctx, "", next); err != nil {
			r.t.Errorf("after a removal: %v", err)
		}
	})
}

func TestAFullClusterShowsNoCode(t *testing.T) {
	pairing(t, func(t *testing.T, l *pairingLAN) {
		early := l.join("early", "mini-1")
		v, err := l.check(early.code(t))
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		fill(l.state, MaxMachines)
		_, err = l.at().Approve(t.Context(), v.ID, apitype.PairDecision{}, "anna")
		refused(t, err, task.ErrNotAllowed, "is full")
		late := l.join("late", "mini-1")
		_, err = late.outcome()
		refused(t, err, task.ErrNotAllowed, "is full")
		if len(late.codes)+len(l.tokens) > 0 {
			t.Errorf("codes %v, tokens %v", late.codes, l.tokens)
		}
	})
}
