package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// threeVoters returns the leader of a cluster whose third voter, nas, lacks 40 entries.
func threeVoters(t *testing.T) *cluster {
	c := bare(t)
	c.do(0, &fsm.InitCluster{ID: "c1", Name: "home"})
	c.members = []view.Member{{ID: "n1", Role: view.RoleLeader}, {ID: "n2", Role: view.RoleVoter}, {ID: "n3", Role: view.RoleVoter, Behind: 40}}
	for i, name := range []string{"mini", "pc", "nas"} {
		c.machine(c.members[i].ID, name, 1)
	}
	return c
}

func TestLaggingVoterDoesNotCountAsASpare(t *testing.T) {
	var v apitype.ClusterView
	threeVoters(t).get("/v1/status").ok(&v)
	if v.Survives != 0 || v.Health != apitype.Degraded || !strings.Contains(v.Sentence, "nas not up to date") {
		t.Errorf("%s, survives %d: %s", v.Health, v.Survives, v.Sentence)
	}
	for _, n := range v.Nodes {
		if lags := n.Name == "nas"; lags != (n.BehindEntries == 40) || lags != strings.Contains(n.Note, "40") {
			t.Errorf("%s lacks %d entries: %s", n.Name, n.BehindEntries, n.Note)
		}
	}
}

func TestStatusSaysHowToOpenABlockedPort(t *testing.T) {
	l := threeVoters(t)
	l.members[2].Incoming, l.members[2].Addresses = apitype.IncomingBlocked, []string{"10.0.0.3:7500"}
	var v apitype.ClusterView
	l.get("/v1/status").ok(&v)
	for _, n := range v.Nodes {
		if blocked := n.Name == "nas"; blocked != strings.HasPrefix(n.IncomingFix, "On nas: sudo ufw allow 7500") {
			t.Errorf("%s: %q", n.Name, n.IncomingFix)
		}
	}
}

func TestElectedLeaderSaysWhichVoterItWaitsFor(t *testing.T) {
	l := threeVoters(t)
	l.members[1].Away, l.standing = time.Minute, view.Standing{Leader: "n1", Copy: true}
	var v apitype.ClusterView
	follower(t, l).get("/v1/status").ok(&v)
	if v.Health != apitype.NoLeader || !strings.Contains(v.Sentence, "nas lacks 40") {
		t.Errorf("%s: %s", v.Health, v.Sentence)
	}
}

func TestForwardedRequestsTakeAsLongAsTheyMakeProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newCluster(t)
		f := follower(t, l)
		f.forward = func(ctx context.Context, r *transport.APIRequest) (*transport.APIReply, error) {
			for range 100 {
				time.Sleep(time.Second)
				transport.Progress(ctx)
			}
			if ctx.Err() != nil {
				return nil, task.ErrNoLeader
			}
			return l.api.ServeForwarded(ctx, r)
		}
		f.ask("POST", "/v1/jobs", hello).ok(nil)
		f.get("/v1/jobs/hello").ok(nil)
	})
}

func TestStatusBlamesNoFirewallForACut(t *testing.T) {
	l := threeVoters(t)
	l.members[2].Incoming, l.members[2].BehindCut = apitype.IncomingBlocked, true
	var v apitype.ClusterView
	l.get("/v1/status").ok(&v)
	said := fmt.Sprint(v)
	if strings.Contains(said, "ufw") || strings.Contains(said, "no incoming") {
		t.Errorf("status blames a firewall: %s", said)
	}
}
