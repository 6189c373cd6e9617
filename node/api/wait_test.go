package api

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

func TestWaitOutlastsTheLeaderAndKeepsItsJob(t *testing.T) {
	tier.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		l := newCluster(t)
		f := follower(t, l)
		first := l.submit(hello)
		f.run("n3", f.submit(hello), 0, 0) // the follower's copy shows an end that the leader does not know
		answered := make(chan *answer, 1)
		go func() { answered <- f.get("/v1/jobs/hello/wait") }()
		synctest.Wait()
		l.run("n3", l.submit(hello), 0, 0) // a newer job of that name
		setForward := func(to func(context.Context, *transport.APIRequest) (*transport.APIReply, error)) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.forward = to
		}
		time.Sleep(time.Minute)
		setForward(nil)
		time.Sleep(time.Hour)
		if len(answered) > 0 {
			t.Fatalf("the wait has ended before its job: %s", (<-answered).body)
		}
		setForward(l.api.ServeForwarded)
		l.run("n3", first, 0, 0)
		var j apitype.JobView
		if (<-answered).ok(&j); j.ID != first || j.State != task.JobSucceeded {
			t.Errorf("%s is %s", j.ID, j.State)
		}
	})
}

func TestWaitEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.submit(hello)
		var j apitype.JobView
		start := time.Now()
		if c.get("/v1/jobs/hello/wait?timeout=90s").ok(&j); j.State != task.JobPending || time.Since(start) != 90*time.Second {
			t.Errorf("%s after %s", j.State, time.Since(start))
		}
		c.get("/v1/jobs/helo/wait").problem(404, "not_found", `Did you mean "hello"`)
		follower(t, c).get("/v1/jobs/helo/wait").problem(404, "not_found", `Did you mean "hello"`)
		c.get("/v1/jobs/hello/wait?timeout=soon").problem(400, "invalid", "not a duration")
		c.standing.Leads = false
		c.get("/v1/jobs/hello/wait?timeout=1").problem(503, "no_leader", "")
		c.standing.Out = true
		c.get("/v1/jobs/hello/wait").problem(503, "no_leader", "")
	})
}
