package api

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/spec/adopt"
	"lanjobs/task/spec/adopt/adopttest"
)

func TestViewersGetOutputOnlyOfJobsWithoutSecrets(t *testing.T) {
	for keys, hasSecrets := range map[string]bool{
		"env: {MODE: fast}":                         false,
		"params: {month: {default: may}}":           false,
		"env_files: [/etc/db.env]":                  true,
		"env: {DB_PASSWORD: hunter2}":               true,
		"env: {DB: 'postgres://me:hunter2@nas/db'}": true,
		"params: {api_token: {default: hunter2}}":   true,
	} {
		c := newCluster(t)
		c.letIn()
		c.printsItsName()
		job := c.submit("name: work\nrun: x\n" + keys + "\n")
		fence := c.grant("n3", job, 0, 0)[0]
		c.confirm("n3", fence)
		outputs := []task.KV{{Name: "answer", Value: "hunter2"}}
		c.do(0, &fsm.Report{Node: "n3", Ended: []task.Report{{Job: job, Fence: fence, Outcome: task.Outcome{End: task.EndExited}, Outputs: outputs}}})
		for _, path := range []string{"/items", "/output", "/stream", "/grep?q=x", "/shards/main/0/attempts/0/log"} {
			for role, want := range map[string]bool{"viewer": hasSecrets, "operator": false} {
				a := c.asClient(role, role, "GET", "/v1/jobs/work"+path, "")
				if isRefused := a.status == 403 && strings.Contains(a.body, "has secrets"); isRefused != want {
					t.Errorf("%s: %s as %s: got %d %s, want a refusal: %t", keys, path, role, a.status, a.body, want)
				}
			}
		}
		shown := c.asClient("viewer", "viewer", "GET", "/v1/jobs/work/shards", "").body + c.asClient("viewer", "viewer", "GET", "/v1/jobs", "").body
		if strings.Contains(shown, "hunter2") == hasSecrets {
			t.Errorf("%s: a viewer gets %s, want the output of the task only without secrets", keys, shown)
		}
	}
}

func TestViewersGetNoTailThatAnEarlierReleaseMayHaveStored(t *testing.T) {
	c := newCluster(t)
	c.letIn()
	c.submit("name: new\nretry: {attempts: 1}\nenv: {PASSWORD: hunter2}\nrun: x\n")
	var spec task.Spec
	c.get("/v1/jobs/new/spec?format=json").ok(&spec)
	old := adopttest.Old(&spec)
	old.Name = "old"
	data, err := old.CanonicalJSON()
	if err != nil {
		t.Fatal(err)
	}
	submit := fsm.NewSubmitJob(old, data, old.LedgerDigest())
	submit.Job = "jold"
	c.do(0, &submit)
	fence := c.grant("n3", submit.Job, 0, 0)[0]
	c.confirm("n3", fence)
	c.exit("n3", submit.Job, 0, 0, fence, task.Outcome{End: task.EndExited, ExitCode: 1, Tail: "+ login hunter2\n"})
	check := func(when string) {
		t.Helper()
		for _, path := range []string{"/v1/jobs/old/shards/main/0", "/v1/jobs/old/shards?attempts=1"} {
			if body := c.asClient("operator", "operator", "GET", path, "").body; !strings.Contains(body, "hunter2") {
				t.Errorf("%s, %s as operator: got %s, want the tail", when, path, body)
			}
		}
		for _, path := range []string{"/v1/jobs/old", "/v1/jobs/old/shards/main/0", "/v1/jobs/old/shards?attempts=1", "/v1/dead"} {
			if body := c.asClient("viewer", "viewer", "GET", path, "").body; strings.Contains(body, "hunter2") {
				t.Errorf("%s, %s as viewer: got %s, want no tail", when, path, body)
			}
		}
	}
	check("as stored")

	adopted := adopt.Spec(old)
	data, _ = adopted.CanonicalJSON()
	update := func() int {
		return c.asClient("operator", "operator", "POST", "/v1/jobs/jold/retry", `{"spec":`+string(data)+`}`).status
	}
	if status := update(); status != 409 {
		t.Errorf("an update before the adoption gets %d, want 409", status)
	}
	c.do(0, &fsm.RaiseLevel{Level: fsm.Level})
	c.do(0, &fsm.AdoptSpec{Jobs: []task.JobID{"jold"}, Replaces: old.LedgerDigest(), Spec: data, Digest: adopted.LedgerDigest()})
	check("after the adoption")
	if status := update(); status != 200 {
		t.Errorf("an update after the adoption gets %d, want 200", status)
	}
	check("after an update")
}

func TestAPostedSpecOfAnEarlierReleaseIsAdopted(t *testing.T) {
	c := newCluster(t)
	var today task.Spec
	if err := json.Unmarshal([]byte(specJSON(t, "name: old\nidempotency_key: k\nworkdir: /w\nrun: x\n")), &today); err != nil {
		t.Fatal(err)
	}
	old := adopttest.Old(&today)
	data, _ := old.CanonicalJSON()
	s, err := newSubmission(old, data, time.Time{})
	if err != nil || !bytes.Equal(s.sum, today.LedgerDigest()) || !strings.Contains(s.note, "one attempt") {
		t.Fatalf("got %+v and the error %v, want today's spec and a note", s, err)
	}
	stored := fsm.NewSubmitJob(old, data, old.LedgerDigest())
	stored.Job = "jold"
	c.do(0, &stored)
	c.Read(func(state *fsm.State) {
		if !s.repeats(state.Jobs.Get("jold")) {
			t.Error("the same spec does not get the job that has its idempotency key")
		}
	})
}

func TestAnUpdateOpensNoOutputToViewers(t *testing.T) {
	for keys, want := range map[string]int{"env: {PASSWORD: hunter2}": 403, "env: {MODE: fast}": 200} {
		c := newCluster(t)
		c.letIn()
		job := c.submit("name: work\nretry: {attempts: 1}\nrun: x\n" + keys + "\n")
		fence := c.grant("n3", job, 0, 0)[0]
		c.confirm("n3", fence)
		c.exit("n3", job, 0, 0, fence, task.Outcome{End: task.EndExited, ExitCode: 1})
		var spec task.Spec
		c.get("/v1/jobs/work/spec?format=json").ok(&spec)
		spec.Stages[0].Env = nil
		data, err := spec.CanonicalJSON()
		if err != nil {
			t.Fatal(err)
		}
		if a := c.asClient("operator", "operator", "POST", "/v1/jobs/work/retry", `{"spec":`+string(data)+`}`); a.status != 200 {
			t.Fatalf("%s: the update got %d %s", keys, a.status, a.body)
		}
		if a := c.asClient("viewer", "viewer", "GET", "/v1/jobs/work/items", ""); a.status != want {
			t.Errorf("%s: after its removal a viewer gets %d %s, want %d", keys, a.status, a.body, want)
		}
	}
}
