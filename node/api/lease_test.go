package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

func (c *cluster) leases(path string) (l apitype.List[apitype.LeaseView]) {
	c.t.Helper()
	c.get(path).ok(&l)
	return l
}

func TestLeasesOfAMachine(t *testing.T) {
	l := busy(t).leases("/v1/nodes/nas/leases")
	if len(l.Items) != 2 || l.Items[0].JobName != "transcode" || l.Items[0].Stage != "segments" || l.Items[0].Shard != 5 {
		t.Fatalf("nas has %+v", l.Items)
	}
	if first := l.Items[0]; first.By == "" || *first.ElapsedSeconds != 3 || first.Progress != "30%" {
		t.Errorf("%+v has run for %v s", first, *first.ElapsedSeconds)
	}
}

func TestLeasesOfAllMachinesComeInPagesOfWholeMachines(t *testing.T) {
	c := busy(t)
	all := c.leases("/v1/leases")
	if len(all.Items) != 3 || all.Next != "" || !strings.Contains(all.Items[0].Why, "mini-2 does not answer") {
		t.Fatalf("%+v", all)
	}
	first := c.leases("/v1/leases?limit=1")
	second := c.leases("/v1/leases?limit=1&after=" + first.Next)
	if len(first.Items) != 1 || len(second.Items) != 2 || second.Items[0].NodeName != "nas" || second.Next != "" {
		t.Errorf("%+v\n%+v", first, second)
	}
}

func TestLeasesBeyondTheSlotsAreQueued(t *testing.T) {
	c := newCluster(t)
	job := c.submit("name: short\nshards: 9\nrun: 'true'\n")
	fences := c.do(0, &fsm.Grant{Node: "n3", Incarnation: 1, Job: job, Shards: []int{0, 1, 2, 3}, Ahead: true})[0].Fences
	c.do(0, &fsm.Renew{Node: "n3", Incarnation: 1, Fences: fences[2:3]})
	got := task.Map(c.leases("/v1/leases").Items, func(l apitype.LeaseView) string { return fmt.Sprint(l.Shard, l.Queued) })
	if want := []string{"0 false", "1 true", "2 false", "3 true"}; !slices.Equal(got, want) {
		t.Errorf("with two slots: %q", got)
	}
}
