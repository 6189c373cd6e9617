package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// follower makes a second member whose forwarded requests reach the leader's API as they would over the wire.
func follower(t *testing.T, leads *cluster) *cluster {
	f := newCluster(t)
	f.api.cfg.Self, f.api.cfg.Name = "n3", "nas"
	f.standing = view.Standing{Leader: "n1", Silence: 20 * time.Millisecond, Copy: true}
	f.forward = func(ctx context.Context, r *transport.APIRequest) (*transport.APIReply, error) {
		return leads.api.ServeForwarded(ctx, r)
	}
	return f
}

func TestFollowerForwardsReadsAndWrites(t *testing.T) {
	l := newCluster(t)
	f := follower(t, l)
	l.index += 100 // the leader's state is newer

	var r apitype.SubmitReply
	a := f.ask("POST", "/v1/jobs", hello, transport.HeaderRequestID, "q1").ok(&r)
	if a.status != 201 || r.ID != "j7k3q9" || l.state.Jobs.Get(r.ID).By != "anna" || l.state.Jobs.Get(r.ID).Request != "q1" || len(f.commands) > 0 {
		t.Errorf("%d %+v", a.status, r)
	}
	var j apitype.JobView
	a = f.get("/v1/jobs/hello").ok(&j)
	if j.ID != r.ID || a.header.Get(transport.HeaderLeader) != "n1" || a.header.Get(transport.HeaderStale) != "" {
		t.Errorf("%+v %v", j, a.header)
	}
	if a.header.Get(transport.HeaderIndex) == "" || a.header.Get("Content-Type") != typeJSON || strings.Contains(a.body, "<") {
		t.Errorf("%v", a.header)
	}
	f.get("/v1/jobs/helo").problem(404, "not_found", `Did you mean "hello" (j7k3q9, pending)?`)
	f.get("/v1/jobs?state=x").problem(400, "invalid", "not known")
	f.ask("POST", "/v1/jobs/hello/retry", `{"dead":true}`).problem(409, "conflict", "nothing to retry")

	var v apitype.ClusterView
	f.get("/v1/status").ok(&v)
	if v.Self != "n3" || v.SelfName != "nas" || v.LeaderName != "mini-1" || v.Health != apitype.Healthy {
		t.Errorf("status at a follower: self %s %s, leader %s, %s", v.Self, v.SelfName, v.LeaderName, v.Health)
	}
	var tok apitype.TokenView
	l.members[2].Addresses = []string{"192.168.1.7:7420"}
	f.ask("POST", "/v1/tokens", `{}`).ok(&tok)
	if len(tok.Join) != 1 || tok.Join[0] != "lanjobs join 192.168.1.7:7420 --token "+tok.Token {
		t.Errorf("join lines %v", tok.Join)
	}
	f.ask("POST", "/v1/init", `{"cluster":"home"}`).ok(nil)
	if len(f.inits) != 1 || len(l.inits) != 0 {
		t.Error("init was passed on")
	}
}

func TestRequestsAreForwardedOnlyOnce(t *testing.T) {
	f := newCluster(t)
	f.standing = view.Standing{Leader: "n2", Copy: true}
	f.forward = func(context.Context, *transport.APIRequest) (*transport.APIReply, error) {
		t.Error("passed on")
		return nil, nil
	}
	for _, r := range []*transport.APIRequest{
		{HTTPMethod: "GET", Path: "/v1/jobs", By: "anna", Role: "admin"},
		{HTTPMethod: "POST", Path: "/v1/jobs", Body: []byte(hello), By: "anna", Role: "admin"},
	} {
		if _, err := f.api.ServeForwarded(t.Context(), r); !errors.Is(err, task.ErrNoLeader) {
			t.Errorf("%s %s: %v", r.HTTPMethod, r.Path, err)
		}
	}
	f.standing = view.Standing{Leads: true, Copy: true}
	for _, r := range []*transport.APIRequest{
		{HTTPMethod: "GET", Path: "/v1/jobs"}, {HTTPMethod: "GET", Path: "/healthz", By: "anna", Role: "admin"}, {HTTPMethod: "GET", Path: "http://x/v1/jobs", By: "anna", Role: "admin"},
		{HTTPMethod: "GET", Path: "", By: "anna", Role: "admin"}, {HTTPMethod: "G T", Path: "/v1/jobs", By: "anna", Role: "admin"},
	} {
		if _, err := f.api.ServeForwarded(t.Context(), r); !errors.Is(err, task.ErrInvalid) {
			t.Errorf("%+v: %v", r, err)
		}
	}
	for path, status := range map[string]int{"/v1/events?follow=1": 400, "/v1/nothing": 404, "/v1/leave": 405} {
		rep, err := f.api.ServeForwarded(t.Context(), &transport.APIRequest{HTTPMethod: "GET", Path: path, By: "anna", Role: "admin"})
		if err != nil || rep.Status != status {
			t.Errorf("%s: %+v %v", path, rep, err)
		}
	}
	rep, err := f.api.ServeForwarded(t.Context(), &transport.APIRequest{HTTPMethod: "POST", Path: "/v1/leave", By: "anna", Role: "admin"})
	if err != nil || rep.Status != 400 || f.left != nil {
		t.Errorf("leave was passed on: %+v %v", rep, err)
	}
}

func TestReadsWithoutALeaderSayHowOldTheyAre(t *testing.T) {
	c := newCluster(t)
	c.submit(hello)
	c.standing = view.Standing{Silence: 12 * time.Second, Copy: true}
	c.members[1].Away, c.members[2].Away = 12*time.Minute, 3*time.Minute

	a := c.get("/v1/jobs/hello").ok(nil)
	if got := a.header.Get(transport.HeaderStale); got != "12.000" {
		t.Errorf("stale for %q", got)
	}
	const words = "the cluster cannot take changes: 1 of 3 voters answers, 2 are needed (mini-2 silent 12m, asleep?; nas silent 3m). | " +
		"Wake one of the two missing voters. If that does not help, run on a member: lanjobs doctor"
	p := c.get("/v1/jobs/other").problem(503, "no_leader", words) // the job may exist even though this stale copy lacks it
	if !p.Retryable {
		t.Error("not retryable")
	}
	var v apitype.ClusterView
	c.get("/v1/status").ok(&v)
	if v.Health != apitype.NoLeader || v.StaleSeconds != 12 || v.Leader != "" || v.Nodes[1].State != apitype.NodeSilent || v.Nodes[0].Role != string(view.RoleVoter) {
		t.Errorf("%+v", v)
	}
	// A member without a copy of the ledger cannot answer at all.
	c.standing.Copy = false
	c.get("/v1/jobs/hello").problem(503, "no_leader", "cannot take changes")
}

func TestRequestedStaleReadStillShowsTheLeader(t *testing.T) {
	l := newCluster(t)
	f := follower(t, l)
	f.forward = nil
	var v apitype.ClusterView
	a := f.get("/v1/status?consistency=stale").ok(&v)
	if a.header.Get(transport.HeaderStale) != "0.020" || v.Health != apitype.Healthy || v.Leader != "n1" || v.StaleSeconds != 0 {
		t.Errorf("%v %+v", a.header, v)
	}
	if l.get("/v1/status?consistency=stale").ok(nil).header.Get(transport.HeaderStale) != "" {
		t.Error("the leader's own state is not stale")
	}
}

func TestWritesWaitForALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.members[1].Away, c.members[2].Away = time.Minute, time.Minute
		c.standing = view.Standing{Copy: true}
		start := time.Now()
		a := c.ask("POST", "/v1/jobs", hello)
		a.problem(503, "no_leader", "cannot take changes: 1 of 3 voters answers")
		if d := time.Since(start); d != defaultWait {
			t.Errorf("waited %s", d)
		}
		if a.header.Get("Retry-After") == "" {
			t.Error("no Retry-After")
		}
		start = time.Now()
		c.ask("POST", "/v1/jobs", hello, transport.HeaderWait, "1.5").problem(503, "no_leader", "")
		if d := time.Since(start); d != 1500*time.Millisecond {
			t.Errorf("waited %s", d)
		}
		c.ask("POST", "/v1/jobs", hello, transport.HeaderWait, "0").problem(503, "no_leader", "")

		// A leader is elected after 3 s, and the write is committed once.
		go func() {
			time.Sleep(3 * time.Second)
			c.mu.Lock()
			c.standing = view.Standing{Leads: true, Copy: true}
			c.mu.Unlock()
		}()
		var r apitype.SubmitReply
		c.ask("POST", "/v1/jobs", hello).ok(&r)
		if r.ID == "" || c.state.Jobs.NextSeq() != 1 {
			t.Errorf("%+v, %d jobs", r, c.state.Jobs.NextSeq())
		}
	})
}

func TestWriteEndsSoonAfterTheElection(t *testing.T) {
	for _, election := range []time.Duration{35 * time.Millisecond, 110 * time.Millisecond, 800 * time.Millisecond, 4 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			c.standing = view.Standing{Copy: true}
			time.AfterFunc(election, func() {
				c.mu.Lock()
				defer c.mu.Unlock()
				c.standing = view.Standing{Leads: true, Copy: true}
			})
			start := time.Now()
			c.ask("POST", "/v1/jobs", hello).ok(nil)
			if late := time.Since(start) - election; late > max(election/10, 10*time.Millisecond) {
				t.Errorf("the write ended %s after an election that took %s", late, election)
			}
		})
	}
}

func TestWriteIsRetriedWhenTheLeaderHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newCluster(t)
		f := follower(t, l)
		tries := 0
		f.forward = func(ctx context.Context, r *transport.APIRequest) (*transport.APIReply, error) {
			if tries++; tries == 1 {
				<-ctx.Done() // the leader hangs
				return nil, context.Cause(ctx)
			}
			return l.api.ServeForwarded(ctx, r)
		}
		start := time.Now()
		f.ask("POST", "/v1/jobs", hello).ok(nil)
		if d := time.Since(start); d < forwardWait || d > forwardWait+time.Second || tries != 2 {
			t.Errorf("%d tries, %s", tries, d)
		}
		// A read does not wait for a new leader. It is answered from the local copy.
		tries = 0
		f.submit(hello)
		if a := f.get("/v1/jobs/hello").ok(nil); a.header.Get(transport.HeaderStale) == "" {
			t.Error("not told that it is old")
		}
	})
}

func TestWriteWithUnknownOutcomeIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newCluster(t)
		f := follower(t, l)
		l.lose = 2
		var r apitype.SubmitReply
		f.ask("POST", "/v1/jobs", hello).ok(&r)
		if l.state.Jobs.NextSeq() != 1 || r.Existed || len(l.commands) != 3 {
			t.Errorf("%d jobs, %+v, %d proposals", l.state.Jobs.NextSeq(), r, len(l.commands))
		}
		l.lose = 1
		f.ask("DELETE", "/v1/nodes/pc-win", "").ok(nil) // the retry finds the machine already removed
		l.lose = 1
		var tok apitype.TokenView
		f.ask("POST", "/v1/tokens", `{"uses":3}`).ok(&tok)
		if ts := l.state.Tokens; len(ts) != 1 || ts[0].ID != tok.ID {
			t.Errorf("tokens %+v", ts)
		}
		parsed, err := identity.ParseJoinToken(tok.Token)
		if err != nil || !bytes.Equal(identity.HashSecret(parsed.Secret), l.state.Tokens[0].Hash) {
			t.Errorf("the token in the answer is not the one that lets in: %v", err)
		}
	})
}

func TestDisconnectCancelsAWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.standing = view.Standing{Copy: true}
		ctx, cancel := context.WithCancel(WithBy(t.Context(), "anna"))
		go func() { time.Sleep(time.Second); cancel() }()
		r, _ := http.NewRequestWithContext(ctx, "POST", "/v1/jobs", strings.NewReader(hello))
		start := time.Now()
		if a := c.serve(r); a.status != 499 || time.Since(start) != time.Second {
			t.Errorf("%d after %s", a.status, time.Since(start))
		}
	})
}

func TestMalformedReplyFromTheLeader(t *testing.T) {
	l := newCluster(t)
	f := follower(t, l)
	for _, rep := range []*transport.APIReply{nil, {}, {Status: 99}, {Status: 1000}} {
		f.forward = func(context.Context, *transport.APIRequest) (*transport.APIReply, error) { return rep, nil }
		f.get("/v1/jobs").problem(500, "internal", "cannot be read")
	}
	f.forward = func(context.Context, *transport.APIRequest) (*transport.APIReply, error) {
		return nil, task.NewProblem(task.ErrTooLarge, "a message of 99 bytes is more than 9 bytes.", "")
	}
	f.get("/v1/jobs").problem(413, "too_large", "a message")
}

func TestNoLeaderSentences(t *testing.T) {
	min := time.Minute
	for _, x := range []struct {
		name     string
		away     []time.Duration // how long each voter has not answered
		lease    bool
		sentence string
		advice   string
	}{
		{"election", []time.Duration{0, 0, min}, true, "there is no leader at the moment: a leader is being chosen.", "Try again in a few seconds."},
		{"stuck", []time.Duration{0, 0, 0}, false, "there has been no leader for 2m, although 3 of 3 voters answer.", "on each of them: lanjobs doctor"},
		{"two of two", []time.Duration{0, min}, false, "the cluster cannot take changes: 1 of 2 voters answers, 2 are needed (mini-2 silent 1m, asleep?).", "Wake the missing voter. If that does not help, run on a member: lanjobs doctor"},
		{"with leases", []time.Duration{0, min, min}, true, "1 of 3 voters answers, 2 are needed (mini-2 silent 1m, asleep?; nas silent 1m).", "Running tasks go on until their leases end (longest: 30s). Wake one of the two missing voters."},
		{"three of four", []time.Duration{0, min, min, min}, false, "1 of 4 voters answers, 3 are needed", "Wake 2 of the missing voters."},
		{"nobody known", nil, false, "this machine cannot reach a leader.", "Try again"},
	} {
		t.Run(x.name, func(t *testing.T) {
			c := newCluster(t)
			c.standing = view.Standing{}
			if x.name == "stuck" {
				c.standing.Silence = 2 * time.Minute
			}
			for i := range c.members {
				c.members[i].Role = view.RoleWorker
			}
			for i, away := range x.away {
				c.members[i].Role, c.members[i].Away = view.RoleVoter, away
			}
			if x.lease {
				c.submit(hello)
				c.grant("n3", "j7k3q9", 0, 0)
			}
			a := c.get("/v1/jobs")
			a.problem(503, "no_leader", x.sentence)
			a.problem(503, "no_leader", x.advice)
		})
	}
}

// TestStatusOfAnIsolatedMachine checks that an isolated machine says how old its knowledge of the others is.
func TestStatusOfAnIsolatedMachine(t *testing.T) {
	c := newCluster(t)
	c.standing = view.Standing{Silence: 12 * time.Second}
	a := c.get("/v1/jobs")
	a.problem(503, "no_leader", "no leader for 12s")
	a.problem(503, "no_leader", "network")
}

func TestOnlyListedHeadersAreForwarded(t *testing.T) {
	l := newCluster(t)
	f := follower(t, l)
	var got *transport.APIRequest
	f.forward = func(_ context.Context, r *transport.APIRequest) (*transport.APIReply, error) {
		got = r
		return &transport.APIReply{Status: 200, Body: []byte("{}")}, nil
	}
	f.ask("POST", "/v1/jobs?dry_run=1", hello, "Cookie", "secret", headerVia, "n9", "Idempotency-Key", "k", "Content-Type", "application/yaml").ok(nil)
	if got.Header["Cookie"] != "" || got.Header[headerVia] != "n3" || got.Header["Idempotency-Key"] != "k" || got.Header["Content-Type"] != "application/yaml" ||
		got.Header[transport.HeaderRequestID] == "" || got.By != "anna" || got.Path != "/v1/jobs?dry_run=1" || string(got.Body) != hello {
		data, _ := json.Marshal(got)
		t.Errorf("forwarded %s", data)
	}
}

func TestCutOffMachineGetsTheAdviceAboutItsVPN(t *testing.T) {
	c := newCluster(t)
	c.standing = view.Standing{Silence: time.Minute}
	c.members[0].VPNAdvice = "check that its VPN connects them"
	c.get("/v1/jobs").problem(503, "no_leader", c.members[0].VPNAdvice)
}
