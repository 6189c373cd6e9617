package fsm

import (
	"testing"

	"lanjobs/task"
)

// tolerant lets one of four items of a stage fail.
func tolerant(st task.StageSpec) task.StageSpec {
	st.Success.Percent = 75
	return st
}

func confirmStage() task.StageSpec { return from("confirm", "send.lines", "send") }

func TestAToleratedItemCountsOnlyIfItSucceeds(t *testing.T) {
	for _, failFast := range []bool{false, true} {
		send := tolerant(sendStage())
		send.Success.FailFast = failFast
		in := newInbox(t, Level, send)
		in.runJob("j1", "x y", "x y x1 x2 y1 y2", task.JobPartial, "x2")
		in.runJob("j2", "x y z", "z x2 z1 z2", task.JobPartial, "x2")
		in.runJob("j3", "x y z", "x2", task.JobPartial, "x2")
		in.runJob("j4", "x u", "u x2 u1 u2", task.JobFailed, "x2", "u2")
		in.runJob("j5", "x u", "x2 u2", task.JobFailed, "x2", "u2") // nobody has tolerated u2
		in.runJob("j6", "x u", "x2 u2", task.JobPartial, "x2")
		in.runJob("j7", "x u", "x2", task.JobSucceeded)
		in.runJob("j8", "x u", "", task.JobSucceeded)
	}
}

func TestAnExcuseOutlivesItsJobAndACancelledOne(t *testing.T) {
	in := newInbox(t, Level, tolerant(sendStage()))
	in.runJob("j1", "x y", "x y x1 x2 y1 y2", task.JobPartial, "x2")
	in.submit("j2", "x")
	in.ok(0, &CancelJob{Job: "j2"})
	in.idle(6 * task.Day)
	in.ok(0, &CollectJobs{Jobs: []task.JobID{"j1", "j2"}})
	if in.s.Jobs.Get("j1") != nil {
		t.Fatal("the job is still stored")
	}
	in.runJob("j3", "x", "x2", task.JobPartial, "x2")
}

func TestANewListThatNamesAToleratedItemGivesItNoExcuse(t *testing.T) {
	in := newInbox(t, Level, tolerant(sendStage()))
	in.runJob("j1", "x y", "x y x1 x2 y1 y2", task.JobPartial, "x2")
	in.submit("j2", "x z")
	in.finish("j2", 0, 1, task.KV{Name: "lines", Value: "x2"})
	in.finishJob("j2", "x2 x2", task.JobFailed, "x2")
	in.runJob("j3", "x", "x2", task.JobPartial, "x2")
	in.runJob("j4", "z", "x2", task.JobFailed, "x2")
}

func TestAnExcuseReachesTheThirdStage(t *testing.T) {
	for key, want := range map[string]string{"": "x2 x2+", "send-${LANJOBS_ITEM}": "x2+"} {
		send := sendStage()
		send.ShardKey = key
		in := newInbox(t, Level, send, tolerant(confirmStage()))
		in.runJob("j1", "x y", "x y x1 x2 y1 y2 x1+ x2+ y1+ y2+", task.JobPartial, "x2+")
		in.runJob("j2", "x y", want, task.JobPartial, "x2+")
		in.runJob("j3", "x y", want, task.JobSucceeded)
	}
}

func TestAThirdStageThatHasToleratedNothingStillCounts(t *testing.T) {
	in := newInbox(t, Level, tolerant(sendStage()), confirmStage())
	in.runJob("j1", "x y", "x y x1 x2 y1 y2 x1+ y1+ y2+", task.JobFailed, "x2", "y1+")
	in.runJob("j2", "y", "y1 y1+", task.JobFailed, "y1+")
	in.runJob("j3", "x", "x2", task.JobPartial, "x2")
	in.runJob("j4", "x", "x2 x2+", task.JobFailed, "x2+")
}

func TestAnExcuseStaysWithItsItemInABatch(t *testing.T) {
	in := newInbox(t, Level, tolerant(sendStage()))
	in.runJob("j1", "x y", "x y x1 x2 y1 y2", task.JobPartial, "x2")
	in.later[0].Size = 3
	in.submit("j2", "z x")
	in.runStage("j2", 0)
	fence := in.one("j2", 1, 0)
	in.ok(0, next(1, 0, fence, 0).of("j2"), next(1, 0, fence, 1).of("j2"), next(1, 0, fence, 2).of("j2"), exit("j2", 1, 0, fence, 1))
	in.finishJob("j2", "", task.JobPartial)
}

// of makes the command one for another job.
func (c *Next) of(job task.JobID) *Next {
	c.Ref.Job = job
	return c
}

func TestAnExcuseStaysWithItsItemWhenARetryKeepsShards(t *testing.T) {
	in := newInbox(t, Level, tolerant(sendStage()))
	in.runJob("j1", "x y", "x y x1 x2 y1 y2", task.JobPartial, "x2")
	in.submit("j2", "z x")
	in.finish("j2", 0, 0, task.KV{Name: "lines", Value: "z1"})
	in.finishJob("j2", "z1 x2", task.JobPartial, "x2")
	in.ok(0, &RetryJob{Job: "j2", Stage: "find", Shards: []task.Range{{}}, All: true, KeepFinished: true})
	in.finishJob("j2", "z x2 z2", task.JobPartial, "x2")
}

func TestWhatAnEarlierLevelHasToleratedIsExcusedAfterTheUpgrade(t *testing.T) {
	in := newInbox(t, excusingItems.Level-1, tolerant(sendStage()))
	in.runJob("j1", "x y", "x y x1 x2 y1 y2", task.JobPartial, "x2")
	in.runJob("j2", "x z u", "z u x2 z1 z2 u1 u2", task.JobFailed, "x2", "z1", "u1")
	in.runJob("j3", "u v w", "v w u1 v1 v2 w1 w2", task.JobPartial, "u1")
	if level := in.s.NeededLevel(); level != keepingBacklogs.Level {
		t.Errorf("the state needs level %d", level)
	}
	in.ok(0, nodeAt("a", 1, Level))
	in.submit("j4", "x u")
	in.ok(0, &CancelJob{Job: "j4"})
	in.runJob("j5", "x u", "x2 u1", task.JobPartial, "x2", "u1")
	in.runJob("j6", "z", "z1", task.JobFailed, "z1")
}

// excuses adds a job in which a line fails again that an earlier job has tolerated.
func (w laterWork) excuses() {
	find, send := stage("find", 1), sendStage()
	find.ShardKey = "links"
	send.Retry.Attempts = 1
	send.Success.Count = 1
	w.must(submit("jtolerates", find, send))
	w.exit(w.lease("jtolerates", 0), 0, task.KV{Name: "lines", Value: "good\nbad"})
	w.exit(w.leaseIn("jtolerates", 1, 0), 0)
	w.exit(w.leaseIn("jtolerates", 1, 1), 1)
	w.must(submit("jexcuses", find, send))
	w.exit(w.leaseIn("jexcuses", 1, 0), 1)
}
