package api

import (
	"net/http"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/transport"
)

func TestARepeatedDeleteByNameDeletesOneJob(t *testing.T) {
	c := upgraded(t)
	older, newer := c.submit(hello), c.submit(hello)
	remove := func() *answer { return c.ask("POST", "/v1/jobs/hello/delete", "", transport.HeaderRequestID, "r") }
	if a := remove(); a.status != http.StatusConflict {
		t.Fatalf("an unfinished job: %d %s", a.status, a.body)
	}
	c.do(0, &fsm.CancelJob{Job: older}, &fsm.CancelJob{Job: newer})
	for range 2 {
		if a := remove(); a.status != http.StatusOK || !strings.Contains(a.body, string(newer)) {
			t.Errorf("%d %s", a.status, a.body)
		}
	}
	if c.state.Jobs.Get(older) == nil || c.state.Jobs.Get(newer) != nil {
		t.Error("want only the newer job deleted")
	}
}
