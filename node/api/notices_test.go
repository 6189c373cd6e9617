package api

import (
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func (c *cluster) status() (v apitype.ClusterView) {
	c.t.Helper()
	c.get("/v1/status").ok(&v)
	return v
}

func TestWhichSilentMachineIsNamed(t *testing.T) {
	const about = task.Subject("node=pc-win")
	for name, x := range map[string]struct {
		change  func(c *cluster)
		isNamed bool
	}{
		"it has died":           {func(*cluster) {}, true},
		"it has rebooted":       {func(c *cluster) { c.state.Nodes.Get("n4").Care.Absent = 3 * task.Minute }, true},
		"it is often off":       {func(c *cluster) { c.state.Nodes.Get("n4").Care.Absent = task.Day }, false},
		"it is a laptop":        {func(c *cluster) { c.state.Nodes.Get("n4").Info.Laptop = true }, false},
		"it was stopped":        {func(c *cluster) { c.do(0, &fsm.NoteStop{Node: "n4", Incarnation: 1}) }, false},
		"it is drained":         {func(c *cluster) { c.do(0, &fsm.SetNode{Node: "n4", Action: fsm.NodeDrain}) }, false},
		"a voter can be spared": {func(c *cluster) { c.members[1].Role, c.members[2].Role = view.RoleVoter, view.RoleVoter }, false},
		"it is silenced":        {func(c *cluster) { c.do(0, &fsm.SetSilence{Only: about, Until: task.MomentOf(noon.Add(time.Hour))}) }, false},
		"its alert is open": {func(c *cluster) {
			c.state.Alerts.List = []*fsm.Alert{{Rule: "machine_silent", Subject: about, AckedBy: "first"}}
		}, false},
	} {
		c := newCluster(t)
		c.members[1].Role, c.members[2].Role = view.RoleStandby, view.RoleStandby
		c.silence(30 * time.Second)
		x.change(c)
		v := c.status()
		notices := strings.Join(v.Notices, " ")
		isNamed := strings.Contains(notices, "pc-win") && strings.Contains(notices, "mini-1 must stay on")
		if isNamed != x.isNamed || v.Health != apitype.Healthy {
			t.Errorf("%s: %s with the notices %q; want healthy, and named: %t", name, v.Health, notices, x.isNamed)
		}
	}
}

func TestDrainedMachinesAreANoticeOnlyWhileTasksWait(t *testing.T) {
	c := newCluster(t)
	for _, m := range c.members {
		c.do(0, &fsm.SetNode{Node: m.ID, Action: fsm.NodeDrain})
	}
	if v := c.status(); len(v.Notices) > 0 {
		t.Errorf("without a job the notices are %q, want none", v.Notices)
	}
	c.submit(hello)
	if v := c.status(); v.Health != apitype.Healthy || !strings.Contains(strings.Join(v.Notices, ""), "lanjobs node resume mini-1") {
		t.Errorf("%s with the notices %q; want healthy, and the advice to resume", v.Health, v.Notices)
	}
}

// pastOutage implements Outage.
type pastOutage struct{ notice string }

func (o *pastOutage) OutageNotice() string { return o.notice }
func (o *pastOutage) DismissOutage()       { o.notice = "" }

func TestOnlyTheNoticeOfAnOutageIsDismissed(t *testing.T) {
	c := newCluster(t)
	c.letIn()
	c.rebuild(func(cfg *Config) {
		cfg.Outage = &pastOutage{"stood still"}
		cfg.Notices = func() []string { return []string{"disk full"} }
	})
	c.asClient("viewer", "viewer", "DELETE", "/v1/outage", "").problem(403, "not_allowed", "operator")
	if v := c.status(); len(v.Notices) != 2 || v.OutageNotice != "stood still" {
		t.Errorf("the notices are %q, and that of the outage is %q; want both", v.Notices, v.OutageNotice)
	}
	c.asClient("operator", "operator", "DELETE", "/v1/outage", "").ok(new(apitype.None))
	if v := c.status(); len(v.Notices) != 1 || v.OutageNotice != "" {
		t.Errorf("the notices are %q, want only that of the disk", v.Notices)
	}
}

func TestOnlyAUsedLoginWasSeen(t *testing.T) {
	c := newCluster(t)
	c.letIn()
	c.asClient("viewer", "viewer", "GET", "/v1/whoami", "")
	c.asClient("operator", "wrong key", "GET", "/v1/whoami", "")
	var list apitype.List[apitype.ClientView]
	c.get("/v1/clients").ok(&list)
	for _, k := range list.Items {
		if (k.LastSeen != nil) != (k.ID == "viewer") {
			t.Errorf("%s was last seen at %v; want a time only for the viewer", k.ID, k.LastSeen)
		}
	}
}

func TestLeasesSayWhatAYieldWouldDo(t *testing.T) {
	for _, x := range []struct {
		keys string
		ran  time.Duration
		want task.OnYield
	}{{"", time.Minute, task.OnYieldRelease}, {"", 11 * time.Minute, task.OnYieldFreeze}, {"on_yield: finish\n", time.Minute, task.OnYieldFinish}} {
		c := newCluster(t)
		id := c.submit("name: work\nlease: {ttl: 1h}\nrun: echo\n" + x.keys)
		c.confirm("n4", c.grant("n4", id, 0, 0)...)
		c.lead(x.ran)
		var list apitype.List[apitype.LeaseView]
		c.get("/v1/nodes/n4/leases").ok(&list)
		if got := list.Items[0].IfYielded; got != x.want {
			t.Errorf("%q after %s: %s, want %s", x.keys, x.ran, got, x.want)
		}
	}
}
