package node

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/machine/local"
	"lanjobs/node/members/joining"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport/identity"
)

// replacement is a machine that joins the cluster "home" in place of its old node.
type replacement struct {
	t      *testing.T
	leader *instance
	peer   string
	cfg    local.Config
	old    joining.OldNode
	leaves int
}

func newReplacement(t *testing.T) *replacement {
	tier.Medium(t)
	r := &replacement{t: t}
	r.leader, r.peer, _ = portOfCluster(t)
	r.cfg = founderConfig(t, t.TempDir(), loopbackPort(t))
	r.cfg.Name = "pi"
	r.old = joining.OldNode{Leave: r.leave, Addrs: []string{r.cfg.Listen}}
	return r
}

// leave removes the old node from "home", if it is a member there, and moves its data aside.
func (r *replacement) leave(ctx context.Context) error {
	r.leaves++
	self := r.identity()
	if self.Cluster.Name == "home" {
		if err := r.leader.core.commit(ctx, &fsm.SetNode{Node: self.NodeID, Action: fsm.NodeLeave}); err != nil {
			return err
		}
	}
	return local.SetAside(r.cfg.DataDir)
}

func (r *replacement) identity() *identity.Identity {
	self, err := identity.Read(r.cfg.DataDir)
	if err != nil {
		r.t.Fatal(err)
	}
	return self
}

// unknownToken returns a token that names "home", which has not stored it.
func (r *replacement) unknownToken() identity.JoinToken {
	authority, err := r.leader.identity.Cluster.Fingerprint()
	if err != nil {
		r.t.Fatal(err)
	}
	return identity.NewJoinToken(authority)
}

func (r *replacement) validToken(id string) identity.JoinToken {
	token := r.unknownToken()
	create := &fsm.CreateToken{ID: id, Hash: identity.HashSecret(token.Secret), TTL: task.Hour, Uses: 1, By: "anna"}
	if err := r.leader.core.commit(r.t.Context(), create); err != nil {
		r.t.Fatal(err)
	}
	return token
}

func (r *replacement) inGarage() {
	if _, err := joining.CreateCluster(r.cfg, "garage"); err != nil {
		r.t.Fatal(err)
	}
}

func (r *replacement) inHome() {
	if _, err := joining.WithToken(r.t.Context(), r.cfg, r.peer, r.validToken("tfirst").String(), false, nil); err != nil {
		r.t.Fatal(err)
	}
}

func (r *replacement) join(token identity.JoinToken) error {
	_, err := joining.WithToken(r.t.Context(), r.cfg, r.peer, token.String(), false, &r.old)
	return err
}

func TestOldNodeStaysIfTheJoinFails(t *testing.T) {
	for name, join := range map[string]func(*replacement) error{
		"an unknown token": func(r *replacement) error {
			r.inGarage()
			return r.join(r.unknownToken())
		},
		"an unknown token of its own cluster": func(r *replacement) error {
			r.inHome()
			return r.join(r.unknownToken())
		},
		"a namesake in another cluster": func(r *replacement) error {
			r.cfg.Name = "here"
			r.inGarage()
			return r.join(r.validToken("tnew"))
		},
		"the name of another member of its own cluster": func(r *replacement) error {
			r.inHome()
			r.cfg.Name = "here"
			return r.join(r.validToken("tnew"))
		},
		"itself as the peer": func(r *replacement) error {
			r.inHome()
			r.cfg.Listen = r.peer
			r.old.Addrs = []string{r.peer}
			return r.join(r.validToken("tnew"))
		},
		"a peer that does not answer": func(r *replacement) error {
			r.inGarage()
			r.peer = r.cfg.Listen
			return r.join(r.validToken("tnew"))
		},
		"a port that another program holds": func(r *replacement) error {
			r.inGarage()
			r.cfg.Listen = r.peer
			return r.join(r.validToken("tnew"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReplacement(t)
			err := join(r)
			if err == nil || r.leaves > 0 {
				t.Errorf("the old node has left %d times, and the error is %v", r.leaves, err)
			}
		})
	}
}

func TestOldNodeLeavesOnceIfTheJoinSucceeds(t *testing.T) {
	for name, prepare := range map[string]func(*replacement){
		"another cluster":           (*replacement).inGarage,
		"its own cluster and name":  (*replacement).inHome,
		"its own cluster, new name": func(r *replacement) { r.inHome(); r.cfg.Name = "attic" },
	} {
		t.Run(name, func(t *testing.T) {
			r := newReplacement(t)
			prepare(r)
			before := r.identity().NodeID
			port, err := net.Listen("tcp", r.cfg.Listen)
			if err != nil {
				t.Fatal(err)
			}
			defer port.Close()
			r.old.Leave = func(ctx context.Context) error { return errors.Join(port.Close(), r.leave(ctx)) }
			if err := r.join(r.validToken("tnew")); err != nil {
				t.Fatal(err)
			}
			now := r.identity()
			if r.leaves != 1 || now.NodeID == before || now.Cluster.Name != "home" || now.Name != r.cfg.Name {
				t.Errorf("after %d leaves the machine is %s in %s", r.leaves, now.Name, now.Cluster.Name)
			}
		})
	}
}

func TestAdmittedMachineJoinsInSpiteOfAnInterruption(t *testing.T) {
	r := newReplacement(t)
	r.inGarage()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	r.old.Leave = func(ctx context.Context) error {
		interrupt()
		return errors.Join(ctx.Err(), r.leave(ctx))
	}
	cluster, err := joining.WithToken(ctx, r.cfg, r.peer, r.validToken("tnew").String(), false, &r.old)
	if cluster != "home" || err != nil {
		t.Errorf("the machine has joined %q: %v", cluster, err)
	}
}

func TestAdmittedMachineWhoseOldNodeStaysNamesItsRemoval(t *testing.T) {
	r := newReplacement(t)
	r.inGarage()
	r.old.Leave = func(context.Context) error { return errors.New("it hangs") }
	problem, _ := errors.AsType[*task.Problem](r.join(r.validToken("tnew")))
	if problem == nil || !strings.Contains(problem.Hint, "node rm pi") || r.identity().Cluster.Name != "garage" {
		t.Errorf("the error is %v, and the machine is in %s", problem, r.identity().Cluster.Name)
	}
}
