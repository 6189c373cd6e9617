package api

import (
	"net/http/httptest"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

func TestOnlyAWholeDownloadByAnOperatorLetsAJobExpire(t *testing.T) {
	const job, file, archive = "name: hello\nresults: [out]\nrun: x\n", "/v1/jobs/hello/results/main/0/out", "/v1/jobs/hello/results.tar"
	out := task.ResultRef{Stage: "main", Name: "out", Sum: filestore.SumOfText("one")}
	for _, path := range []string{file, archive} {
		c := newCluster(t)
		c.do(0, &fsm.RaiseLevel{Level: fsm.Level})
		id := c.submitAs("anna@nas", "/v1/jobs", job)
		c.leave(id, 0, 0, "out", "one", true)
		check := func(after string, want bool) {
			t.Helper()
			c.api.cfg.Ledger.Read(func(s *fsm.State) {
				j := s.Jobs.Get(id)
				if got := j.AwaitsDownloadOf(out); got != want || j.Shard(0, 0).DeliveredTo("out") != "" {
					t.Errorf("after %s of %s the job waits: %t, want %t and no delivery", after, path, got, want)
				}
			})
		}
		viewer := withCaller(t.Context(), Caller{By: "anna@nas", Role: fsm.RoleViewer})
		c.serve(httptest.NewRequestWithContext(viewer, "GET", path, nil)).ok(nil)
		check("a viewer's download", true)
		c.askAs("ben@pc", "GET", path, "").ok(nil)
		check("a colleague's download", true)
		c.askAs("anna@nas", "HEAD", path, "")
		c.askAs("anna@nas", "GET", file, "", "Range", "bytes=0-")
		c.askAs("anna@nas", "GET", file, "", "If-None-Match", `"`+string(out.Sum)+`"`)
		check("HEAD, a range and a cached copy", true)
		c.askAs("anna@nas", "GET", path, "").ok(nil)
		check("a download", false)
	}
}

func TestAWrittenRetainHoldsForUnfetchedResults(t *testing.T) {
	c := newCluster(t)
	c.do(0, &fsm.RaiseLevel{Level: fsm.Level})
	for keys, want := range map[string]bool{"results: [out]": true, "results: [out]\nretain: 30d": false, "reports: [out]": false} {
		id := c.submit("name: hello\nrun: x\n" + keys)
		c.api.cfg.Ledger.Read(func(s *fsm.State) {
			if got := s.Jobs.Get(id).Spec.KeepsResults; got != want {
				t.Errorf("with %q the job keeps its results: %t, want %t", keys, got, want)
			}
		})
	}
}
