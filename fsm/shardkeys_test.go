package fsm

import (
	"slices"
	"strings"
	"testing"

	"lanjobs/fsm/cow"
	"lanjobs/task"
)

// keyed is a submit whose shards have keys that count for an hour.
func keyed(id, key string, shards int) *SubmitJob {
	st := stage("main", shards)
	st.ShardKey = key
	c := submit(id, st)
	c.Spec = []byte(strings.Replace(string(c.Spec), `"retain":`, `"key_window":3600000,"retain":`, 1))
	return c
}

func TestAKeyThatHasSucceededIsSkipped(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), keyed("j1", "inv-${LANJOBS_SHARD}", 3))
	l.finish("j1", 0, 0)
	l.finish("j1", 0, 2)
	_, events := l.do(0, keyed("j2", "inv-${LANJOBS_SHARD}", 4))
	skips := ""
	for _, e := range events {
		if e.Kind == task.EventShardSkip {
			skips += e.Shards + " " + e.Reason
		}
	}
	if skips != "0,2 the same shard_key succeeded in job j1" || states(l.s.Jobs.Get("j2")) == "" || l.shard("j2", 0, 2).Skipped() != "j1" || l.shard("j2", 0, 1).State != task.ShardPending {
		t.Fatalf("%q, %+v", skips, l.shard("j2", 0, 2))
	}
	l.s = reread(t, l.s)
	l.finish("j1", 0, 1)
	if granted2(l.ok(0, grant("j2", 0, 1))[0]) != 0 || l.shard("j2", 0, 1).Skipped() != "j1" { // the shard's key has succeeded in the meantime
		t.Fatalf("%+v", l.shard("j2", 0, 1))
	}
	l.finish("j2", 0, 3)
	if j := l.s.Jobs.Get("j2"); j.State != task.JobSucceeded {
		t.Fatal(j.State)
	}
	if r := l.ok(0, keyed("j3", "inv-${LANJOBS_SHARD}", 4))[0]; r.Job != "j3" || l.s.Jobs.Get("j3").State != task.JobSucceeded { // all shards are skipped as duplicates
		t.Fatal(l.s.Jobs.Get("j3").State)
	}
	l.ok(0, &RetryJob{Job: "j1", All: true}) // a manual retry runs all shards again
	if granted2(l.ok(0, grant("j1", 0, 0))[0]) != 1 {
		t.Fatal("a person's retry was skipped by the job's own keys")
	}
}

func TestShardKeyOutlivesJobUntilItExpires(t *testing.T) {
	l := newLedger(t)
	c := keyed("j1", "k", 1)
	c.Spec = []byte(strings.Replace(string(c.Spec), `"retain":86400000`, `"retain":0`, 1))
	l.ok(0, node("a", 1), c)
	l.finish("j1", 0, 0)
	l.s.ApplyEntry(9, &Entry{Idle: requestWindow})
	l.ok(0, &CollectJobs{Jobs: []task.JobID{"j1"}})
	if l.s.Jobs.Get("j1") != nil || l.s.Keys.find("k", l.s.Uptime) == "" {
		t.Fatal("the proof went with the job")
	}
	l.s = reread(t, l.s)
	l.ok(0, keyed("j2", "k", 1))
	if l.s.Jobs.Get("j2").State != task.JobSucceeded {
		t.Fatal(l.s.Jobs.Get("j2").State)
	}
	l.s.ApplyEntry(9, &Entry{Idle: task.Hour - requestWindow})
	if l.s.Keys.find("k", l.s.Uptime) != "" || len(l.s.Keys.at) != 0 || l.s.Keys.table.Len() != 1 {
		t.Fatal("the proof counts beyond its window")
	}
	l.ok(0, keyed("j3", "k", 1))
	if l.s.Jobs.Get("j3").State != task.JobPending {
		t.Fatal(l.s.Jobs.Get("j3").State)
	}
}

func TestKeysAreBounded(t *testing.T) {
	s := New()
	for i := range 3 * maxPurgedPerEntry {
		s.Uptime = task.Millis(i)
		s.Keys.add(itoa(i), "j1", s.Uptime, 1000)
		s.Keys.add(itoa(i), "j1", s.Uptime, 1000) // adding a key again replaces its record
	}
	if len(s.Keys.at) != 3*maxPurgedPerEntry || s.Keys.expiries.Len() > 2*len(s.Keys.at)+1001 {
		t.Fatal(len(s.Keys.at), s.Keys.expiries.Len())
	}
	for want := 2 * maxPurgedPerEntry; want >= 0; want -= maxPurgedPerEntry { // each log entry deletes a limited number of keys
		if s.ApplyEntry(1, &Entry{Idle: task.Hour}); len(s.Keys.at) != want || s.Keys.find("0", s.Uptime) != "" {
			t.Fatal(len(s.Keys.at), want)
		}
	}
	if s.weight() != 0 || s.Keys.table.Span() > cow.PageSize || s.Keys.expiries.Len() > 0 {
		t.Fatal(s.weight(), s.Keys.table.Span(), s.Keys.expiries.Len())
	}
	many := task.StageSpec{ShardKey: "k", Shards: maxKeys / 2}
	if problem := s.checkSpaceForJob(&Spec{Stages: []task.StageSpec{many, many, {ShardKey: "k", Shards: 1}}}); problem == nil {
		t.Error("more keys than are allowed")
	}
	for i := range 600 {
		s.Keys.add(itoa(i), "j1", s.Uptime, 1000)
	}
	s.Keys.compact()
	if s.Keys.table.Len() != 600 || s.Keys.find("599", s.Uptime) == "" {
		t.Fatal(s.Keys.table.Len())
	}
	if err := s.Check(); err != nil {
		t.Fatal(err)
	}
}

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
	if level := in.s.NeededLevel(); level != exemptingItems.Level {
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

func TestExemptionOutlivesItsJobAndACancelledOne(t *testing.T) {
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

func TestToleratedItemInANewListIsNotExempt(t *testing.T) {
	in := newInbox(t, Level, tolerant(sendStage()))
	in.runJob("j1", "x y", "x y x1 x2 y1 y2", task.JobPartial, "x2")
	in.submit("j2", "x z")
	in.finish("j2", 0, 1, task.KV{Name: "lines", Value: "x2"})
	in.finishJob("j2", "x2 x2", task.JobFailed, "x2")
	in.runJob("j3", "x", "x2", task.JobPartial, "x2")
	in.runJob("j4", "z", "x2", task.JobFailed, "x2")
}

func TestExemptionReachesTheThirdStage(t *testing.T) {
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

func TestExemptionStaysWithItsItemInABatch(t *testing.T) {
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

func TestExemptionStaysWithItsItemWhenARetryKeepsShards(t *testing.T) {
	in := newInbox(t, Level, tolerant(sendStage()))
	in.runJob("j1", "x y", "x y x1 x2 y1 y2", task.JobPartial, "x2")
	in.submit("j2", "z x")
	in.finish("j2", 0, 0, task.KV{Name: "lines", Value: "z1"})
	in.finishJob("j2", "z1 x2", task.JobPartial, "x2")
	in.ok(0, &RetryJob{Job: "j2", Stage: "find", Shards: []task.Range{{}}, All: true, KeepFinished: true})
	in.finishJob("j2", "z x2 z2", task.JobPartial, "x2")
}

func TestItemsToleratedAtAnEarlierLevelAreExemptAfterTheUpgrade(t *testing.T) {
	in := newInbox(t, exemptingItems.Level-1, tolerant(sendStage()))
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

// exemptions adds a job in which a line fails again that an earlier job has tolerated.
func (w laterWork) exemptions() {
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
