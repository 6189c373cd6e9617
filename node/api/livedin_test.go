package api

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/transport"
)

// The three people of a lived-in cluster. Ben uses a login.
const (
	anna  = "anna@mini-1"
	ben   = "ben@laptop (c4f02a9d17be)"
	carla = "carla@nas"
)

const (
	sensorEvery = 5 * time.Minute
	runsOfADay  = int(24 * time.Hour / sensorEvery)
	runsOfMonth = 30 * runsOfADay
)

// livedIn returns a cluster whose schedule sensor has run so many times. The oldest jobs are the ones that matter: holiday-film still runs,
// train waits, thesis has failed, and archive has ended an hour ago. The last backup has failed, pc-win is away, and a channel is dead.
func livedIn(t testing.TB, runs int) *cluster {
	c := newCluster(t)
	c.wall = noon.Add(-time.Duration(runs)*sensorEvery - time.Minute)
	c.letIn()
	c.logNode(func(_ nodeID, r *transport.LogRequest) (transport.LogReply, error) {
		return pieceOf("reading the input\nwrote 12 MB\n", r), nil
	})
	readLog := c.call
	c.call = func(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
		if method == transport.MethodStorage {
			return nil
		}
		return readLog(ctx, to, method, request, reply)
	}
	c.rebuild(func(cfg *Config) { cfg.Pairing = &desk{} })
	c.submitKept(anna, "name: sensor\nschedule: {every: 5m}\ncommand: [read-sensor, cellar]")
	c.submitKept(carla, "name: backup\nschedule: {cron: 0 3 * * *}\ncommand: [restic, backup, /srv]")
	film := c.submitKept(ben, "name: holiday-film\nlabels: {team: media, trip: norway}\nshards: {items: [fjord.mov, ferry.mov, oslo.mov]}\nrun: ./encode.sh")
	c.run("n2", film, 0, 0)
	c.submitKept(carla, "name: train\nplacement: {require: [gpu=true]}\nrun: ./train.py")
	thesis := c.submitKept(carla, "name: thesis\nshards: 3\nrun: ./simulate.py")
	c.run("n4", thesis, 0, 0, 2)
	c.fail("n4", thesis, 0, 1, 3)
	archive := c.submitKept(anna, "name: archive\nshards: {items: [photos, letters]}\nrun: ./pack.sh")
	c.run("n3", archive, 0, 0)

	for left := runs - 1; left >= 0; left-- {
		c.wall = c.wall.Add(sensorEvery)
		c.fire("sensor", left%40 == 39)
		switch {
		case left == 12:
			c.run("n3", archive, 0, 1)
		case left%runsOfADay == 60:
			c.fire("backup", left < runsOfADay)
		case left%runsOfADay == 70:
			c.run("n1", c.submitKept(anna, "name: report\ncommand: [report, --today]"), 0, 0)
		case left%48 == 20: // a program starts these, each with another file
			c.run("n2", c.submitKept(ben, fmt.Sprintf("name: import\ncommand: [import, episode-%d.mkv]", runs-left)), 0, 0)
		}
		if left%500 == 0 {
			c.get("/v1/events?tail=1") // writes the audit log, whose queue is bounded
		}
	}
	c.confirm("n2", c.grant("n2", film, 0, 1)...)
	c.addTroubles(thesis)
	return c
}

// submitKept stores a person's job that has one attempt, and is kept for over a month.
func (c *cluster) submitKept(by, text string) task.JobID {
	c.t.Helper()
	spec, diags := jobfile.Load("job.yaml", []byte(text+"\nretry: {attempts: 1}\n"), jobfile.Options{})
	if len(diags) > 0 {
		c.t.Fatal(jobfile.Render("job.yaml", diags))
	}
	spec.Retain = 31 * 24 * task.Hour
	data, err := json.Marshal(spec)
	if err != nil {
		c.t.Fatal(err)
	}
	return c.do(1, &fsm.SubmitJob{RequestID: task.RequestID(fmt.Sprint("r", c.index)), Job: c.nextID(), Spec: data, Digest: spec.LedgerDigest(), By: by})[0].Job
}

// fire starts a run of a schedule, and ends it.
func (c *cluster) fire(schedule string, fails bool) {
	id := c.nextID()
	c.do(fsm.MaxElapsed, &fsm.FireSchedule{Name: schedule, Nominal: c.wall.Format(time.RFC3339), Due: c.wall.UnixMilli(), Job: id})
	if fails {
		c.fail("n3", id, 0, 0, 1)
	} else {
		c.run("n3", id, 0, 0)
	}
}

func (c *cluster) addTroubles(thesis task.JobID) {
	const away = 6 * time.Hour
	c.do(0, &fsm.SetOnline{Node: "n4", Reason: "no answer for 1 minute"})
	c.members[3].Away = away
	c.members[3].Refusal = ""
	c.seen["n4"] = leader.Seen{Ago: away}
	c.ask("PUT", "/v1/channels/old-hook", `{"url":"https://hooks.example/gone"}`).ok(nil)
	c.do(0, &fsm.FinishNotification{Channel: "old-hook", Problem: "hooks.example answered 410 Gone"})
	for _, a := range []task.Alert{
		{Rule: "machine_silent", Subject: "node=pc-win", Severity: task.SeverityLow, Text: "pc-win is silent"},
		{Rule: "job_failed", Subject: "job=thesis", Severity: task.SeverityLow, Text: "thesis failed: 1 of 3 tasks of main, exit 3 on pc-win", Job: thesis},
		{Rule: "job_failed", Subject: "job=backup", Severity: task.SeverityHigh, Text: "backup failed: exit 1 on nas", Job: c.state.Schedules.Get("backup").LastJob},
	} {
		a.Since = task.MomentOf(noon.Add(-away))
		c.do(0, &fsm.SetAlert{Action: fsm.AlertOpen, Alert: a})
	}
}
