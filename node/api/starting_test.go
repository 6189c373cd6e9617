package api

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task/format/apitype"
)

func TestRequestsWaitForTheStart(t *testing.T) {
	for path, method := range map[string]string{"/v1/nodes/mini-1": "GET", "/v1/nodes/mini-1?consistency=leader": "GET", "/v1/nodes/mini-1/drain": "POST"} {
		synctest.Test(t, func(t *testing.T) {
			c := bare(t)
			c.standing.Starting = true
			c.ask(method, path, "").problem(http.StatusServiceUnavailable, "no_leader", "still starting")
			time.AfterFunc(3*time.Second, func() {
				c.machine("n1", "mini-1", 8)
				c.mu.Lock()
				defer c.mu.Unlock()
				c.standing.Starting = false
			})
			c.ask(method, path, "").ok(nil)
		})
	}
}

func TestStartingNodeAnswersButIsNotHealthy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := bare(t)
		c.standing.Starting = true
		for _, path := range []string{"/v1/status", "/v1/status?consistency=stale"} {
			var v apitype.ClusterView
			c.get(path).ok(&v)
			if !v.Starting || v.Health != apitype.NoLeader || v.Leader != "" {
				t.Errorf("%s: %+v", path, v)
			}
		}
		c.get("/healthz").ok(nil)
		if got := c.get("/readyz"); got.status != http.StatusServiceUnavailable {
			t.Errorf("/readyz: %s", got.body)
		}
	})
}
