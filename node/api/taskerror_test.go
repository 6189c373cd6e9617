package api

import (
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

const longestBackoff = time.Minute

func (c *cluster) details(id task.JobID) (v apitype.JobView) {
	c.t.Helper()
	c.get("/v1/jobs/" + string(id)).ok(&v)
	return v
}

func TestJobShowsItsGravestError(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: score\nshards: 3\nretry: {attempts: 2}\nrun: ./x\n")
	want := func(attempt, state string, machines ...string) {
		t.Helper()
		e := c.details(id).Error
		if e == nil || e.Ref() != string(id)+attempt || e.ShardState != state || !slices.Equal(e.Nodes, machines) || e.Attempt.Tail == "" {
			t.Fatalf("got %+v, want %s, %s on %s", e, attempt, state, machines)
		}
	}
	if e := c.details(id).Error; e != nil {
		t.Fatalf("before any failure: %+v", e)
	}
	c.fail("n3", id, 0, 0, 1)
	want("/main/0#1", "pending", "nas")
	c.lead(longestBackoff)
	c.run("n1", id, 0, 0)
	want("/main/0#1", "succeeded", "nas")
	c.fail("n3", id, 0, 2, 1)
	want("/main/2#1", "pending", "nas")
	c.lead(longestBackoff)
	c.fail("n1", id, 0, 2, 1)
	want("/main/2#2", "failed", "mini-1", "nas")

	var dead apitype.List[apitype.DeadGroup]
	c.get("/v1/dead").ok(&dead)
	if got := dead.Items[0].Nodes; !slices.Equal(got, []string{"mini-1", "nas"}) {
		t.Errorf("the failed shard has failed on %q", got)
	}

	c.do(0, &fsm.RetryJob{Job: id})
	if e := c.details(id).Error; e != nil && e.Attempt.Shard == 2 {
		t.Errorf("an error from before the retry: %+v", e)
	}
}

func TestFaultOfAMachineLeadsToItsOutput(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: score\nshards: 3\nrun: ./x\n")
	c.run("n1", id, 0, 0)
	c.fail("n3", id, 0, 1, 1)
	c.fail("n3", id, 0, 2, 1)
	c.lead(longestBackoff)
	c.run("n1", id, 0, 1, 2)
	faults := c.details(id).Faults
	if len(faults) != 1 || !strings.Contains(faults[0].Fix, string(id)+"/main/1#1") || strings.Contains(faults[0].Fix, "retry") {
		t.Errorf("a job with nothing to retry has the faults %+v", faults)
	}
}
