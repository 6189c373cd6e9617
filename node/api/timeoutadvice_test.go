package api

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// Stage a has one quick task, and so suggests 10 s. So does stage b, unless its second task shows that this is too short.
func TestNoTimeoutIsSuggestedThatATaskMayExceed(t *testing.T) {
	timedOut := func(ran task.Millis) task.Outcome { return task.Outcome{End: task.EndTimeout, RunMillis: ran} }
	success := task.Outcome{End: task.EndExited}
	moved := task.Outcome{End: task.EndDrained}
	for name, test := range map[string]struct {
		attempts       []task.Outcome // of b/1
		checkpoints    bool
		isAlone        bool // b/0 does not run
		stage, job     bool // whether they suggest a timeout
		timedOutShards int
	}{
		"success":                   {attempts: []task.Outcome{success}, stage: true, job: true},
		"success with a checkpoint": {attempts: []task.Outcome{success}, checkpoints: true, stage: true, job: true},
		"started over":              {attempts: []task.Outcome{moved, success}, stage: true, job: true},
		"resumed":                   {attempts: []task.Outcome{moved, success}, checkpoints: true},
		"stalled":                   {attempts: []task.Outcome{{End: task.EndStalled, RunMillis: task.Hour}}, stage: true, job: true},
		"timed out early":           {attempts: []task.Outcome{timedOut(2 * task.Second)}, stage: true, job: true, timedOutShards: 1},
		"timed out late":            {attempts: []task.Outcome{timedOut(15 * task.Second)}, timedOutShards: 1},
		"only timed out":            {attempts: []task.Outcome{timedOut(15 * task.Second)}, isAlone: true, timedOutShards: 1},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			id := c.submit("name: naps\nstages:\n  - {name: a, run: nap}\n  - {name: b, needs: [a], shards: 2, run: nap}\n")
			c.run("n1", id, 0, 0)
			if !test.isAlone {
				c.run("n1", id, 1, 0)
			}
			for i, outcome := range test.attempts {
				fence := c.grant("n1", id, 1, 1)[0]
				c.confirm("n1", fence)
				if test.checkpoints {
					c.do(0, &fsm.Checkpoint{Ref: task.ShardRef{Job: id, Stage: 1, Shard: 1}, Fence: fence, Seq: uint64(i + 1), Data: []byte("half")})
				}
				c.exit("n1", id, 1, 1, fence, outcome)
			}
			var j apitype.JobView
			c.get("/v1/jobs/naps").ok(&j)
			b := j.Stages[1]
			if (b.SuggestedTimeout != nil) != test.stage || (j.SuggestedTimeout != nil) != test.job || b.TimedOut != test.timedOutShards {
				t.Errorf("the stage suggests %v, and the job %v; %d timed out", b.SuggestedTimeout, j.SuggestedTimeout, b.TimedOut)
			}
			if j.Stages[0].SuggestedTimeout == nil || j.P99Seconds == nil {
				t.Errorf("the other figures are gone: %+v", j)
			}
		})
	}
}

func TestNoTimeoutIsSuggestedThatARunningTaskHasExceeded(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: naps\nshards: 2\nrun: nap\n")
	c.run("n1", id, 0, 0)
	c.confirm("n1", c.grant("n1", id, 0, 1)[0])
	var early, late apitype.JobView
	c.get("/v1/jobs/naps").ok(&early)
	c.do(6 * task.Second)
	c.do(6 * task.Second)
	c.get("/v1/jobs/naps").ok(&late)
	if early.SuggestedTimeout == nil || late.SuggestedTimeout != nil || late.Stages[0].SuggestedTimeout != nil {
		t.Errorf("at the start it suggests %v, and after 12 s %v", early.SuggestedTimeout, late.SuggestedTimeout)
	}
}

func TestTimedOutTasksAreNamedBesideACancelledOne(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: naps\nshards: 3\nrun: nap\n")
	fence := c.grant("n1", id, 0, 1)[0]
	c.confirm("n1", fence)
	c.exit("n1", id, 0, 1, fence, task.Outcome{End: task.EndTimeout})
	named := func() string {
		var j apitype.JobView
		c.get("/v1/jobs/naps").ok(&j)
		return j.Stages[0].TimedOutShards
	}
	if got := named(); got != "" {
		t.Errorf("without a cancel: %q", got)
	}
	c.do(0, &fsm.CancelShards{Job: id, Stage: "main", Shards: []task.Range{{First: 2, Last: 2}}, By: "anna"})
	if got := named(); got != "1" {
		t.Errorf("after a cancel: %q", got)
	}
}
