package api

import (
	"net/http"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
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

func TestASpecCanBeComparedAndShownWithoutItsItems(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: list\nshards: {items: [apple, pear]}\nrun: echo\n")
	path := "/v1/jobs/" + string(id) + "/spec?format="
	if body := c.get(path + "json&no_items=1").body; strings.Contains(body, `"pear"`) || !strings.Contains(body, `"run":"echo"`) {
		t.Error(body)
	}
	spec := c.state.Jobs.Get(id).Spec.Spec
	other := spec.WithoutItems()
	other.Stages[0].Items = []string{"apple", "plum"}
	body := c.get(path + "sum").body
	for want, s := range map[bool]*task.Spec{true: spec.WithReader(), false: other} {
		if strings.Contains(body, string(s.WorkSum())) != want {
			t.Errorf("%s: want equal: %v", body, want)
		}
	}
}
