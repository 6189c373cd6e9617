package api

import (
	"context"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// answeringCluster returns a cluster whose machines answer pings.
func answeringCluster(t *testing.T) *cluster {
	c := newCluster(t)
	c.call = func(context.Context, task.NodeID, transport.Method, any, any) error { return nil }
	return c
}

func TestOnlyVoteIsRefusedToAMachineThatCannotLead(t *testing.T) {
	const nas = 2
	for fault, cause := range map[string]func(c *cluster){
		"does not answer": func(c *cluster) { c.call = nil },
		"Wake it":         func(c *cluster) { c.do(0, &fsm.SetOnline{Node: "n3"}) },
		"is drained":      func(c *cluster) { c.do(0, &fsm.SetNode{Node: "n3", Action: fsm.NodeDrain}) },
		"lacks 900":       func(c *cluster) { c.members[nas].Behind = 900 },
		"no incoming":     func(c *cluster) { c.members[nas].Incoming = apitype.IncomingBlocked },
		"--worker": func(c *cluster) {
			c.do(0, &fsm.RegisterNode{Info: task.NodeInfo{ID: "n3", Name: "nas", Slots: 1, Level: fsm.Level}, Incarnation: 3})
		},
	} {
		t.Run(fault, func(t *testing.T) {
			c := answeringCluster(t)
			cause(c)
			p := c.ask("POST", "/v1/nodes/nas/role", `{"role":"only"}`).problem(409, "conflict", "")
			if !strings.Contains(p.Detail+p.Hint, fault) || c.state.Cluster.OnlyVoter != "" {
				t.Errorf("%q is chosen: %+v", c.state.Cluster.OnlyVoter, p)
			}
		})
	}
}

func TestStatusOfAClusterWithAChosenVoter(t *testing.T) {
	c := answeringCluster(t)
	var n apitype.NodeView
	c.ask("POST", "/v1/nodes/mini-1/role", `{"role":"only"}`).ok(&n)
	if !n.OnlyVoter || n.Seat != "promoted" {
		t.Errorf("%+v", n)
	}
	c.members = []view.Member{{ID: "n1", Role: view.RoleLeader}, {ID: "n2", Role: view.RoleStandby, Incoming: apitype.IncomingBlocked}, {ID: "n3", Role: view.RoleStandby}}
	var status apitype.ClusterView
	c.get("/v1/status").ok(&status)
	if status.Health != apitype.Healthy || !strings.Contains(status.Sentence, "mini-1 holds the only vote") || len(status.Notices) > 0 {
		t.Errorf("%s: %s; %q", status.Health, status.Sentence, status.Notices)
	}
	c.ask("POST", "/v1/nodes/nas/role", `{"role":"voter"}`).ok(&n)
	if n.OnlyVoterName != "mini-1" {
		t.Errorf("%+v", n)
	}
	c.ask("POST", "/v1/nodes/mini-1/drain", "").ok(&n)
	if !strings.Contains(n.Note, "the cluster waits") {
		t.Errorf("after a drain: %s", n.Note)
	}
}

func TestChosenVoterIsDemotedOnlyIfASuccessorExists(t *testing.T) {
	c := answeringCluster(t)
	c.do(0, &fsm.SetNode{Node: "n1", Action: fsm.NodeOnly}, &fsm.SetOnline{Node: "n2"}, &fsm.SetOnline{Node: "n3"}, &fsm.SetOnline{Node: "n4"})
	c.ask("POST", "/v1/nodes/mini-1/role", `{"role":"worker"}`).problem(409, "conflict", "no other machine can take it")
	c.do(0, &fsm.SetOnline{Node: "n3", Online: true})
	var n apitype.NodeView
	c.ask("POST", "/v1/nodes/mini-1/role", `{"role":"worker"}`).ok(&n)
	if n.OnlyVoter {
		t.Errorf("%+v", n)
	}
}
