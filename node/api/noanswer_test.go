package api

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"lanjobs/node/api/view"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// A member that has just started and knows no leader shows its last snapshot, and says how old that is.
func TestStatusAfterRestartWithoutALeader(t *testing.T) {
	c := newCluster(t)
	c.submit(hello)
	c.standing = view.Standing{Silence: time.Second, Fresh: true, Copy: true}
	var v apitype.ClusterView
	if c.get("/v1/status").ok(&v); v.StaleSeconds < 3500 {
		t.Errorf("its last entry is of an hour ago, but the copy is said to be %v s old", v.StaleSeconds)
	}
}

// The status on a removed machine does not mention an election.
func TestStatusOfARemovedMachine(t *testing.T) {
	c := newCluster(t)
	c.standing = view.Standing{Silence: time.Minute, Copy: true, Out: true}
	var v apitype.ClusterView
	if c.get("/v1/status").ok(&v); v.Sentence != "this machine is no longer part of the cluster" {
		t.Errorf("%q", v.Sentence)
	}
}

// If the only voter is off, the status names it and does not claim that an election is running.
func TestTheOnlyVoterIsNamed(t *testing.T) {
	c := newCluster(t)
	c.api.views.Self = "n2"
	c.members = []view.Member{{ID: "n1", Role: view.RoleVoter}, {ID: "n2", Role: view.RoleStandby}}
	c.standing = view.Standing{Silence: 2 * time.Second, Copy: true}
	var v apitype.ClusterView
	if c.get("/v1/status").ok(&v); !strings.Contains(v.Sentence, "mini-1 silent 2s") {
		t.Errorf("%q", v.Sentence)
	}
	c.ask("DELETE", "/v1/jobs/x", "", transport.HeaderWait, "0").problem(503, "no_leader", "mini-1 silent 2s")
}

func TestEmptyLedgerAfterAStartIsNoAnswer(t *testing.T) {
	c := bare(t)
	c.standing = view.Standing{Silence: time.Second, Fresh: true, Copy: true}
	c.get("/v1/status").ok(nil)
	for _, path := range []string{"/v1/jobs", "/v1/schedules", "/v1/nodes?consistency=stale"} {
		c.get(path).problem(503, "no_leader", "")
	}
}

func TestReadThatAsksForTheLeaderGetsNoCopy(t *testing.T) {
	c := newCluster(t)
	c.get("/v1/status?consistency=leader").ok(nil)
	c.api.views.Self = "n2"
	c.members = []view.Member{{ID: "n1", Role: view.RoleVoter, Away: time.Minute}, {ID: "n2", Role: view.RoleStandby}}
	for _, hasCopy := range []bool{true, false} {
		c.standing = view.Standing{Silence: time.Minute, Copy: hasCopy}
		c.get("/v1/status?consistency=leader").problem(503, "no_leader", "")
	}
	for _, fresh := range []bool{true, false} {
		c.standing = view.Standing{Silence: 20 * time.Second, Fresh: fresh, Copy: true}
		if c.api.givesUpAtOnce(&request{http: &http.Request{}}) == fresh {
			t.Errorf("only a node that has just started waits for the only voter; just started: %t", fresh)
		}
	}
}

func TestStatusOfAClusterThatExistsTwice(t *testing.T) {
	c := newCluster(t)
	c.standing = view.Standing{Silence: time.Minute, Copy: true, Out: true, ExistsTwice: true}
	var v apitype.ClusterView
	c.get("/v1/status").ok(&v)
	if !strings.Contains(v.Sentence, "exists twice") {
		t.Errorf("%q", v.Sentence)
	}
}
