package fsm

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

var oneAtATime = []task.Overlap{task.OverlapSkip, task.OverlapQueue, task.OverlapReplace}

// badNights returns a ledger in which the runs s-100 to s-300 of a schedule were cancelled.
func badNights(t *testing.T, level int, schedule *SubmitJob) *ledger {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, level), schedule)
	for _, at := range []int64{100, 200, 300} {
		run := due("s", at)
		l.ok(0, run, &CancelJob{Job: run.Job})
	}
	return l
}

// wantStartable checks which jobs may start a shard, also after a snapshot.
func (l *ledger) wantStartable(want ...task.JobID) {
	l.t.Helper()
	for _, s := range []*State{l.s, reread(l.t, l.s)} {
		var got []task.JobID
		for j := range s.Jobs.Each {
			if j.ready() {
				got = append(got, j.ID)
			}
		}
		if !slices.Equal(got, want) {
			l.t.Fatalf("%v may start, want %v", got, want)
		}
	}
}

// runInOrder checks that exactly these jobs may start, one after the other, and runs them.
func (l *ledger) runInOrder(jobs ...task.JobID) {
	l.t.Helper()
	for _, id := range jobs {
		l.wantStartable(id)
		l.run(id)
	}
	l.wantStartable()
}

func TestRetryOfAScheduledRunObeysOverlap(t *testing.T) {
	for _, overlap := range oneAtATime {
		l := badNights(t, Level, scheduled("s", overlap, stage("main", 1)))
		l.ok(0, &RetryJob{Job: "s-300"}, &RetryJob{Job: "s-200"}, &RetryJob{Job: "s-100"})
		if got := l.s.NeededLevel(); got != retriesWait.Level {
			t.Errorf("%s: retries that wait need level %d", overlap, got)
		}
		l.runInOrder("s-300", "s-100", "s-200")
		if got := l.s.NeededLevel(); got >= retriesWait.Level {
			t.Errorf("%s: the finished retries need level %d", overlap, got)
		}
	}
	l := badNights(t, Level, scheduled("s", task.OverlapAllow, stage("main", 1)))
	l.ok(0, &RetryJob{Job: "s-100"}, &RetryJob{Job: "s-200"})
	l.wantStartable("s-100", "s-200")
}

func TestRetryWaitsOnlyIfAllMachinesKnowTurns(t *testing.T) {
	l := badNights(t, 9, scheduled("s", task.OverlapSkip, stage("main", 1)))
	l.ok(0, &RetryJob{Job: "s-100"})
	l.refused("conflict", &RetryJob{Job: "s-200"})

	l = badNights(t, 8, scheduled("s", task.OverlapSkip, stage("main", 1)))
	l.ok(0, &RetryJob{Job: "s-100"}, &RetryJob{Job: "s-200"})
	l.wantStartable("s-100", "s-200")
}

func TestOneDueRunGoesBeforeEachRetry(t *testing.T) {
	l := badNights(t, Level, scheduled("s", task.OverlapQueue, stage("main", 1)))
	l.ok(0, due("s", 400), &RetryJob{Job: "s-100"}, &RetryJob{Job: "s-200"}, due("s", 500))
	l.run("s-400")
	l.wantStartable("s-500")
	l.ok(0, due("s", 600))
	l.runInOrder("s-500", "s-100", "s-600", "s-200")
}

func TestRetryThatHasWaitedCostsNoDueRun(t *testing.T) {
	for _, overlap := range oneAtATime {
		l := badNights(t, Level, scheduled("s", overlap, stage("main", 1)))
		l.ok(0, &RetryJob{Job: "s-100"}, &RetryJob{Job: "s-200"}, &RetryJob{Job: "s-300"})
		l.run("s-100")
		l.ok(0, due("s", 400))
		l.runInOrder("s-200", "s-400", "s-300")
	}
}

func TestReplaceSparesAWaitingRetryButNotOneThatHangs(t *testing.T) {
	l := badNights(t, Level, scheduled("s", task.OverlapReplace, stage("main", 1)))
	l.ok(0, due("s", 400), &RetryJob{Job: "s-100"}, due("s", 500))
	l.wantStartable("s-500")
	l.run("s-500")
	l.ok(0, due("s", 600))
	l.wantStartable("s-100")
	l.ok(0, due("s", 700))
	l.runInOrder("s-700")
}

func TestRunThatWaitsForAnAbsentMachineDoesNotStarveARetry(t *testing.T) {
	l := badNights(t, Level, scheduled("s", task.OverlapSkip, everywhere()))
	l.ok(0, &SetOnline{Node: "a"}, due("s", 400), &RetryJob{Job: "s-100"}, due("s", 500))
	l.wantStartable("s-500")
	l.ok(0, due("s", 600))
	l.wantStartable("s-100")
}

func TestWaitingRetrySurvivesChangesOfItsSchedule(t *testing.T) {
	waiting := func(change Command) *ledger {
		l := badNights(t, Level, scheduled("s", task.OverlapSkip, stage("main", 1)))
		l.ok(0, &RetryJob{Job: "s-100"}, &RetryJob{Job: "s-200"}, &RetryJob{Job: "s-300"}, change)
		return l
	}
	waiting(&SetSchedule{Name: "s", Action: SchedulePause}).runInOrder("s-100", "s-200", "s-300")
	waiting(&SetSchedule{Name: "s", Action: ScheduleRemove}).runInOrder("s-100", "s-200", "s-300")
	waiting(scheduled("s", task.OverlapQueue, stage("main", 1))).runInOrder("s-100", "s-200", "s-300")
	waiting(scheduled("s", task.OverlapAllow, stage("main", 1))).wantStartable("s-100", "s-200", "s-300")
}

func TestPausedRetryLetsOthersGoFirst(t *testing.T) {
	l := badNights(t, Level, scheduled("s", task.OverlapSkip, stage("main", 1)))
	l.ok(0, due("s", 400), &RetryJob{Job: "s-100"}, &RetryJob{Job: "s-200"}, &SetJob{Job: "s-100", Action: JobPause})
	l.runInOrder("s-400", "s-200")
	l.ok(0, due("s", 500))
	l.runInOrder("s-500")
	l.ok(0, &SetJob{Job: "s-100", Action: JobResume})
	l.runInOrder("s-100")
}

func TestDeadlineOfARetryCountsFromItsTurn(t *testing.T) {
	schedule := scheduled("s", task.OverlapSkip, stage("main", 1))
	var spec task.Spec
	if err := json.Unmarshal(schedule.Spec, &spec); err != nil {
		t.Fatal(err)
	}
	spec.Deadline = 5 * task.Second
	schedule.Spec, _ = json.Marshal(spec)
	l := badNights(t, Level, schedule)
	l.ok(0, due("s", 400), &RetryJob{Job: "s-100"})
	l.ok(10 * task.Second)
	l.refused("conflict", &ExpireJob{Job: "s-100"})
	l.run("s-400")
	l.refused("conflict", &ExpireJob{Job: "s-100"})
	l.ok(5 * task.Second)
	if got := l.s.Jobs.Overdue(l.s.Uptime); !slices.Equal(got, []task.JobID{"s-100"}) {
		t.Errorf("overdue: %v", got)
	}
}

func TestCancelledRetryRunsNoCleanupBesideAnotherRun(t *testing.T) {
	cleanup := stage("cleanup", 1, "main")
	cleanup.When = task.WhenAlways
	l := badNights(t, Level, scheduled("s", task.OverlapSkip, stage("main", 1), cleanup))
	l.ok(0, due("s", 400), &RetryJob{Job: "s-100"}, &CancelJob{Job: "s-100"})
	if got := l.s.Jobs.Get("s-100").State; got != task.JobCancelled {
		t.Errorf("the retry is %s", got)
	}
	l.wantStartable("s-400")
}

// The usual histories seldom retry a run beside another one.
func TestHistoriesOfRetriesAgreeWithTheModel(t *testing.T) {
	tier.Medium(t)
	seen := map[Turn]bool{}
	for seed := range int64(6) {
		m := newMachine(t, seeded(seed))
		m.upgraded = true
		w := m.world
		step := func(c Command) { m.step(&Entry{Elapsed: task.Second, Wall: w.s.Wall + 1000, Commands: []Command{c}}) }
		step(w.register())
		for i := range 250 {
			run := task.JobID(fmt.Sprint("s-", w.Intn(i/10+1)))
			change := scheduled("s", pick(w, append(oneAtATime, task.OverlapAllow)...), pick(w, stage("main", 1), everywhere()))
			change.RequestID = w.request()
			fire := due("s", w.s.Wall+1000)
			fire.Job = task.JobID(fmt.Sprint("s-", w.s.Jobs.NextSeq()))
			fire.RequestID = w.request()
			retry := &RetryJob{Job: run, All: true, RequestID: w.request()}
			hold := &SetJob{Job: run, Action: pick(w, JobPause, JobResume), RequestID: w.request()}
			step(pick[Command](w, hold, change, fire, fire, retry, retry, retry, &CancelJob{Job: run, RequestID: w.request()}, w.grant(), w.report(), w.command()))
			for j := range w.s.Jobs.Each {
				seen[j.Turn] = true
			}
		}
	}
	if !seen[TurnAwaited] || !seen[TurnOwed] || !seen[TurnTaken] {
		t.Errorf("the histories have only the turns %v", seen)
	}
}

// turns adds a retry that waits for another one.
func (w laterWork) turns() {
	schedule := scheduled("nights", task.OverlapSkip, stage("main", 1))
	w.must(schedule)
	var retries []Command
	for night := range int64(2) {
		run := due("nights", w.s.Wall+night+1)
		w.must(run, &CancelJob{Job: run.Job})
		retries = append(retries, &RetryJob{Job: run.Job})
	}
	w.must(retries...)
}
