package fsm

import (
	"slices"
	"testing"

	"lanjobs/task"
)

func reportsOf(shard int, fence task.Fence, files ...task.File) *PutResults {
	return &PutResults{Ref: task.ShardRef{Job: "j1", Shard: shard}, Fence: fence, Files: files, Reports: true}
}

// reportingJob submits j1, whose first stage has reports.
func reportingJob(t *testing.T, first task.StageSpec, others ...task.StageSpec) *ledger {
	l := newLedger(t)
	a := node("a", 1)
	a.Info.Level = Level
	first.Reports = []string{"*"}
	l.ok(0, a, submit("j1", append([]task.StageSpec{first}, others...)...))
	return l
}

// wantReports checks the reports of a shard after a restore from a snapshot.
func (l *ledger) wantReports(shard int, want ...task.File) {
	l.t.Helper()
	got := reread(l.t, l.s).Jobs.Get("j1").Shard(0, shard).Reports()
	if !slices.EqualFunc(got, want, func(a, b task.File) bool { return a.Name == b.Name && a.Sum == b.Sum }) {
		l.t.Fatalf("shard %d has the reports %v, want %v", shard, got, want)
	}
}

func TestOnlyTheLastAttemptHasReports(t *testing.T) {
	st := stage("main", 1)
	st.Retry.Attempts = 2
	l := reportingJob(t, st)
	first := l.one("j1", 0, 0)
	l.ok(0, reportsOf(0, first, file("a", "1"), file("b", "2")), exit("j1", 0, 0, first, 1))
	l.wantReports(0)
	l.ok(0, &RetryJob{Job: "j1"}) // skips the delay
	second := l.one("j1", 0, 0)
	l.refused("stale_token", reportsOf(0, first, file("late", "9")))
	l.ok(0, reportsOf(0, second, file("a", "3")), exit("j1", 0, 0, second, 1))
	l.wantReports(0, file("a", "3"))
	l.needs("3")
	l.ok(0, &SetJob{Job: "j1", Action: JobFetched})
	l.needs("")
	l.ok(0, &RetryJob{Job: "j1"})
	l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), 0))
	l.wantReports(0)
}

func TestReportsMayShareANameAndAreNoInputs(t *testing.T) {
	st := stage("split", 2)
	st.Results = []string{"*"}
	l := reportingJob(t, st, from("encode", "split", "split"))
	for shard, digit := range []string{"1", "2"} {
		fence := l.one("j1", 0, shard)
		l.ok(0, reportsOf(shard, fence, file("log", digit)), results(0, shard, fence, true, file("part", "3")), exit("j1", 0, shard, fence, 0))
		l.wantReports(shard, file("log", digit))
	}
	if items := l.s.Jobs.Get("j1").Stages[1].Items; !slices.Equal(items, []string{"part"}) {
		t.Errorf("the next stage has the items %q", items)
	}
}

func TestFinishedItemsKeepTheirReports(t *testing.T) {
	l := reportingJob(t, batchStage(3, 3))
	fence := l.one("j1", 0, 0)
	l.ok(0, next(0, 0, fence, 0), reportsOf(0, fence, file("0", "1")), next(0, 0, fence, 1), reportsOf(0, fence, file("1", "2")))
	l.ok(0, &Report{Node: "a", Ended: []task.Report{{Job: "j1", Fence: fence, Outcome: task.Outcome{End: task.EndDrained}}}})
	l.wantReports(1, file("0", "1"))
	fence = l.one("j1", 0, 0)
	l.ok(0, next(0, 0, fence, 1), reportsOf(0, fence, file("1", "3")), next(0, 0, fence, 2), reportsOf(0, fence, file("2", "4")), exit("j1", 0, 0, fence, 0))
	l.wantReports(0, file("1", "3"), file("2", "4"))
	l.needs("134")
}

func TestReportsHaveTheLimitOfResults(t *testing.T) {
	l := reportingJob(t, stage("main", 1))
	fence := l.one("j1", 0, 0)
	most, _ := made(fence, task.ShardRange{End: task.MaxResults})
	l.ok(0, reportsOf(0, fence, most...), reportsOf(0, fence, most[0]))
	l.refused("too_large", reportsOf(0, fence, file("one more", "1")))
}

// reports adds a failed shard with a report, and a batch that runs with the report of a finished item.
func (w laterWork) reports() {
	st := batchStage(4, 2)
	st.Reports, st.Retry.Attempts = []string{"*"}, 1
	w.must(submit("jreports", st))
	for shard := range 2 {
		l, first := w.lease("jreports", shard), int64(2*shard)
		report := func(name string) Command {
			return &PutResults{Ref: l.Ref, Fence: l.Fence, Files: []task.File{file(name, "1")}, Reports: true}
		}
		w.must(&Next{l.Ref, l.Fence, task.Step{Position: first}}, report("a"), &Next{l.Ref, l.Fence, task.Step{Position: first + 1}}, report("b"))
		if shard == 0 {
			w.end(l, task.Outcome{End: task.EndExited, ExitCode: 1})
		}
	}
}
