package fsm

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// inbox runs one job again and again. Its stage "find" has a key for each item, and puts out two lines for it: x1 and x2 for x.
type inbox struct {
	*ledger
	later []task.StageSpec // each puts out its item and a "+"
}

func newInbox(t *testing.T, level int, later ...task.StageSpec) inbox {
	in := inbox{newLedger(t), later}
	in.ok(0, nodeAt("a", 1, level))
	return in
}

func sendStage() task.StageSpec { return from("send", "find.lines", "find") }

func (in inbox) submit(id, items string) {
	find := stage("find", 0)
	find.Items = strings.Fields(items)
	find.Shards = len(find.Items)
	find.ShardKey = "${LANJOBS_ITEM}"
	stages := append([]task.StageSpec{find}, in.later...)
	for i := range stages {
		stages[i].Retry.Attempts = 1
	}
	in.ok(0, submit(id, stages...))
}

// runStage runs the ready shards of a stage, and returns their items. A shard fails if one of its items is bad.
func (in inbox) runStage(id string, stage int, bad ...string) (ran []string) {
	for {
		j := in.s.Jobs.Get(task.JobID(id))
		if j.Grantable(stage) == 0 {
			return ran
		}
		k := j.NextReady(stage, 0)
		item := j.Item(stage, k)
		ran = append(ran, item)
		switch {
		case slices.Contains(bad, item):
			in.ok(0, exit(id, stage, k, in.one(id, stage, k), 1))
		case stage == 0:
			in.finish(id, stage, k, task.KV{Name: "lines", Value: item + "1\n" + item + "2"})
		default:
			in.finish(id, stage, k, task.KV{Name: "lines", Value: item + "+"})
		}
	}
}

// finishJob runs all stages, and checks which items have run and how the job has ended.
func (in inbox) finishJob(id, want string, state task.JobState, bad ...string) {
	in.t.Helper()
	var ran []string
	for stage := range 1 + len(in.later) {
		ran = append(ran, in.runStage(id, stage, bad...)...)
	}
	got, j := strings.Join(ran, " "), in.s.Jobs.Get(task.JobID(id))
	if got != want || j.State != state {
		in.t.Fatalf("%s ran %q and is %s, want %q and %s", id, got, j.State, want, state)
	}
	in.s = reread(in.t, in.s)
}

func (in inbox) runJob(id, items, want string, state task.JobState, bad ...string) {
	in.t.Helper()
	in.submit(id, items)
	in.finishJob(id, want, state, bad...)
}

func TestTheNextJobTakesOverWhatALaterStageHasNotFinished(t *testing.T) {
	in := newInbox(t, Level, sendStage())
	in.runJob("j1", "x y", "x y x1 x2 y1 y2", task.JobFailed, "x2", "y1")
	if level := in.s.NeededLevel(); level != excusingItems.Level {
		t.Errorf("the state needs level %d", level)
	}
	in.runJob("j2", "x y z", "z x2 y1 z1 z2", task.JobFailed, "y1")
	in.runJob("j3", "x", "", task.JobSucceeded)
	in.runJob("j4", "x y y z", "y1", task.JobSucceeded)
	in.runJob("j5", "x y z", "", task.JobSucceeded)
}

func TestBelowItsLevelAKeyHasNoBacklog(t *testing.T) {
	in := newInbox(t, keepingBacklogs.Level-1, sendStage())
	in.runJob("j1", "x", "x x1 x2", task.JobFailed, "x2")
	in.runJob("j2", "x y", "y y1 y2", task.JobSucceeded)
	in.runJob("j3", "x y", "", task.JobFailed)
	if in.s.Keys.level() != 0 {
		t.Error("an older machine could not read the snapshot")
	}
}

func TestAStageThatNeverOpenedLeavesABacklog(t *testing.T) {
	in := newInbox(t, Level, sendStage())
	in.runJob("j1", "x y", "x y", task.JobFailed, "y")
	in.runJob("j2", "x y", "y", task.JobFailed, "y")
	in.runJob("j3", "x y", "y x1 x2 y1 y2", task.JobSucceeded)
}

func TestABacklogOutlivesACancelledAndDeletedJob(t *testing.T) {
	in := newInbox(t, Level, sendStage())
	in.submit("j1", "x")
	in.runStage("j1", 0)
	in.finish("j1", 1, 0)
	in.ok(0, &CancelJob{Job: "j1"})
	in.idle(6 * task.Day)
	in.ok(0, &CollectJobs{Jobs: []task.JobID{"j1"}})
	if in.s.Jobs.Get("j1") != nil {
		t.Fatal("the job is still stored")
	}
	in.runJob("j2", "x", "x2", task.JobSucceeded)
}

func TestAStageForFailuresThatWasNotNeededLeavesNoBacklog(t *testing.T) {
	undo := sendStage()
	undo.When = task.WhenFailure
	in := newInbox(t, Level, undo)
	in.runJob("j1", "x", "x", task.JobSucceeded)
	in.runJob("j2", "x y z", "y z y1 y2", task.JobFailed, "z")
}

func TestOnlyOneJobAtATimeHasABacklog(t *testing.T) {
	in := newInbox(t, Level, sendStage())
	in.runJob("j1", "x", "x x1 x2", task.JobFailed, "x1", "x2")
	in.submit("j2", "x")
	in.runJob("j3", "x", "", task.JobSucceeded)
	in.finishJob("j2", "x1 x2", task.JobFailed, "x2")
	in.runJob("j4", "x", "x2", task.JobSucceeded)
}

func TestARetryShortensABacklogButRepeatsNoneThatWasTakenOver(t *testing.T) {
	in := newInbox(t, Level, sendStage())
	in.runJob("j1", "x", "x x1 x2", task.JobFailed, "x1", "x2")
	in.ok(0, &RetryJob{Job: "j1"})
	in.finishJob("j1", "x1 x2", task.JobFailed, "x2")
	in.runJob("j2", "x", "x2", task.JobFailed, "x2")
	in.runJob("j3", "x", "x2", task.JobFailed, "x2")
	in.refused("conflict", &RetryJob{Job: "j1"})
	in.refused("conflict", &RetryJob{Job: "j2"})
	in.ok(0, &RetryJob{Job: "j3"})
	in.finishJob("j3", "x2", task.JobSucceeded)

	in.runJob("j4", "x y", "y y1 y2", task.JobFailed, "y1")
	in.ok(0, &RetryJob{Job: "j4"})
	in.finishJob("j4", "y1", task.JobSucceeded)

	in.ok(0, &RetryJob{Job: "j1", Stage: "send", All: true})
	in.finishJob("j1", "x1 x2", task.JobFailed, "x2")
	in.runJob("j5", "x y", "", task.JobSucceeded)
}

func TestEachLaterStageHasItsOwnBacklog(t *testing.T) {
	in := newInbox(t, Level, sendStage(), from("file", "find.lines", "find"))
	in.submit("j1", "x")
	in.runStage("j1", 0)
	in.runStage("j1", 1, "x1")
	in.runStage("j1", 2, "x2")
	in.runJob("j2", "x", "x1 x2", task.JobSucceeded)
}

func TestAnItemIsUnfinishedUntilItsThirdStageHasSucceeded(t *testing.T) {
	for key, want := range map[string]string{"": "x2 x2+", "send-${LANJOBS_ITEM}": "x2+"} {
		send := sendStage()
		send.ShardKey = key
		in := newInbox(t, Level, send, from("confirm", "send.lines", "send"))
		in.runJob("j1", "x", "x x1 x2 x1+ x2+", task.JobFailed, "x2+")
		in.runJob("j2", "x", want, task.JobSucceeded)
		in.runJob("j3", "x", "", task.JobSucceeded)
	}
}

func TestTheFinishedItemsOfABatchAreNoBacklog(t *testing.T) {
	send := sendStage()
	send.Size = 4
	in := newInbox(t, Level, send)
	in.submit("j1", "x y")
	in.runStage("j1", 0)
	fence := in.one("j1", 1, 0)
	in.ok(0, next(1, 0, fence, 0), next(1, 0, fence, 1), &CancelJob{Job: "j1"})
	in.ok(0, exit("j1", 1, 0, fence, 1))
	in.submit("j2", "x y")
	if got := strings.Join(in.s.Jobs.Get("j2").Stages[1].Items, " "); got != "x2 y1 y2" {
		t.Errorf("the next job has %q", got)
	}
}

func TestAFullLedgerForgetsTheKeyInsteadOfItsBacklog(t *testing.T) {
	in := newInbox(t, Level, sendStage())
	in.submit("j1", "x")
	in.runStage("j1", 0)
	in.bounded(1, &CancelJob{Job: "j1"})
	in.runJob("j2", "x", "x x1 x2", task.JobSucceeded)
}

// backlogs adds a job that takes over the line which an earlier job has left unfinished.
func (w laterWork) backlogs() {
	find, send := stage("find", 1), sendStage()
	find.ShardKey = "inbox"
	send.Retry.Attempts = 1
	w.must(submit("jleaves", find, send))
	w.exit(w.lease("jleaves", 0), 0, task.KV{Name: "lines", Value: "good\nbad"})
	w.exit(w.leaseIn("jleaves", 1, 0), 0)
	w.exit(w.leaseIn("jleaves", 1, 1), 1)
	w.must(submit("jtakesover", find, send))
	w.leaseIn("jtakesover", 1, 0)
}
