package api

import (
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/leader"
	"lanjobs/task"
)

const transcode = `
name: transcode
labels: {team: media}
retry: {jitter: 0%}
lease: {ttl: 5m}
stages:
  - {name: init, run: ./init.sh}
  - {name: segments, shards: 8, parallelism: 3, retry: {attempts: 5, initial: 30s, jitter: 0%}, run: ./segment.sh}
  - {name: merge, run: ./merge.sh}
`

// busy returns a cluster with a running job, a failed job, and a job that no machine can run. mini-2 is asleep and pc-win is draining.
func busy(t *testing.T) *cluster {
	c := newCluster(t)
	transcodeID := c.submit(transcode)
	c.run("n3", transcodeID, 0, 0)
	c.run("n3", transcodeID, 1, 0, 1, 2)
	c.fail("n4", transcodeID, 1, 4, 1)
	late := c.grant("n2", transcodeID, 1, 3)
	c.confirm("n2", late...)
	c.do(0, &fsm.Checkpoint{Ref: task.ShardRef{Job: transcodeID, Stage: 1, Shard: 3}, Fence: late[0], Seq: 3, Data: []byte("3")})
	c.lead(12 * time.Second)
	toks := c.grant("n3", transcodeID, 1, 5, 6)
	c.confirm("n3", toks[0])
	c.do(0, &fsm.PutOutput{Ref: task.ShardRef{Job: transcodeID, Stage: 1, Shard: 5}, Fence: toks[0], Output: task.KV{Name: "part0", Value: "5.0.f9.mkv"}})
	c.progress[toks[0]] = "30%"
	c.submit("name: score\nshards: 2\nretry: {attempts: 1}\nrun: ./score.py\n")
	c.run("n4", "j7k2xz", 0, 0)
	c.fail("n4", "j7k2xz", 0, 1, 3)
	c.submit("name: train\nplacement: {require: [gpu=true]}\nrun: ./train.py\n")
	c.do(0, &fsm.SetOnline{Node: "n2", Reason: "no answer for 1 minute"}, &fsm.SetNode{Node: "n4", Action: fsm.NodeDrain, After: 5 * task.Minute, By: "anna"})
	c.members[1].Away = 4 * time.Minute
	c.seen["n2"] = leader.Seen{Ago: 4 * time.Minute}
	c.lead(3 * time.Second)
	return c
}

func TestViewsOfABusyCluster(t *testing.T) {
	c := busy(t)
	for path, file := range map[string]string{
		"/v1/status":         "status.json",
		"/v1/jobs?counts=1":  "jobs.json",
		"/v1/jobs/transcode": "job.json",
		"/v1/jobs/transcode/shards?why=1&attempts=1": "shards.json",
		"/v1/jobs/transcode/why":                     "why.json",
		"/v1/jobs/transcode/timeline":                "timeline.json",
		"/v1/jobs/train/why":                         "why_train.json",
		"/v1/jobs/score/why":                         "why_score.json",
		"/v1/nodes":                                  "nodes.json",
		"/v1/nodes/pc-win":                           "node.json",
		"/v1/events?job=transcode/segments/3":        "events.json",
		"/v1/jobs/transcode/shards?state=failed":     "shards_none.json",
	} {
		t.Run(file, func(t *testing.T) { c.t = t; c.get(path).golden(file) })
	}
}

func TestStatusWithoutALeader(t *testing.T) {
	c := busy(t)
	c.standing = view.Standing{Silence: 90 * time.Second, Copy: true}
	c.members[0].Role = view.RoleVoter
	c.members[2].Away = 3 * time.Minute
	a := c.get("/v1/status")
	a.golden("status_no_leader.json")
	if got := a.header.Get("Lanjobs-Stale-Seconds"); got != "90.000" {
		t.Errorf("stale for %s", got)
	}
}

// The URLs of channels are secret, so no answer and no event has them.
func TestViewsOfAlerts(t *testing.T) {
	c := newCluster(t)
	now := task.MomentOf(c.wall)
	for _, a := range []task.Alert{
		{Rule: "machine_silent", Subject: "node=pc-win", Severity: task.SeverityLow, Text: "pc-win is silent", Fix: "Wake it: lanjobs node wake pc-win", Since: now - 90_000_000},
		{Rule: "job_failed", Subject: "job=backup", Severity: task.SeverityHigh, Text: "backup failed, exit 12 on nas", Fix: "Run it again: lanjobs retry j7k2xz", Job: "j7k2xz", Since: now - 60_000},
		{Rule: "job_waiting", Subject: "queue=video", Severity: task.SeverityLow, Text: "film waits", Since: now - 7_200_000},
	} {
		c.do(0, &fsm.SetAlert{Action: fsm.AlertOpen, Alert: a})
	}
	c.do(0, &fsm.SetAlert{Action: fsm.AlertClose, Alert: task.Alert{Rule: "job_waiting", Subject: "queue=video"}})
	for path, body := range map[string]string{
		"POST /v1/alerts/a1/ack":      `{}`,
		"POST /v1/silences":           `{"only":"node=pc-win","for_seconds":172800,"reason":"holiday"}`,
		"PATCH /v1/rules/job_waiting": `{"severity":"high","after_seconds":14400}`,
		"PUT /v1/channels/phone":      `{"url":"https://ntfy.sh/s3cret"}`,
		"PUT /v1/channels/team":       `{"url":"https://hooks.slack.com/s3cret","min":"high","only":"job=backup"}`,
	} {
		method, path, _ := strings.Cut(path, " ")
		if a := c.ask(method, path, body); strings.Contains(a.body, "s3cret") {
			t.Errorf("%s %s: %s", method, path, a.body)
		}
	}
	c.do(0, &fsm.FinishNotification{Channel: "team", Problem: "hooks.slack.com answered 403 Forbidden"})
	for _, name := range []string{"alerts", "silences", "channels", "rules"} {
		c.get("/v1/" + name).golden(name + ".json")
	}
	if a := c.get("/v1/events"); strings.Contains(a.body, "s3cret") {
		t.Errorf("events: %s", a.body)
	}
}
