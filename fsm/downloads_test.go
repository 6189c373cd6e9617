package fsm

import (
	"fmt"
	"strings"
	"testing"

	"lanjobs/task"
)

func keeping(c *SubmitJob) *SubmitJob {
	return edited(c, func(s *task.Spec) {
		s.KeepsResults = true
		s.Retain = 30 * task.Day
	})
}

// exitWith lets the only shard of a job exit with a code, and with results.
func (l *ledger) exitWith(job string, code int, files ...task.File) {
	l.t.Helper()
	fence := l.one(job, 0, 0)
	l.ok(0, &PutResults{Ref: task.ShardRef{Job: task.JobID(job)}, Fence: fence, Files: files, Final: true}, exit(job, 0, 0, fence, code))
}

// age lets days pass. On each, the leader deletes the jobs that have expired.
func (l *ledger) age(days int) {
	l.t.Helper()
	for range days {
		l.idle(task.Day)
		l.ok(0, l.s.NextCollectJobs(l.s.Uptime, 200))
	}
}

func (l *ledger) wantStored(id task.JobID, want bool) {
	l.t.Helper()
	if got := l.s.Jobs.Get(id) != nil; got != want {
		l.t.Fatalf("%s is stored: %t, want %t", id, got, want)
	}
}

func downloaded(f task.File) *NoteDownloads {
	return &NoteDownloads{Job: "j1", Results: deliver("main", 0, f).Results}
}

func TestJobStaysUntilEachResultWasDownloadedAndThenForItsRetain(t *testing.T) {
	first, second := file("a", "1"), file("b", "2")
	for _, last := range []Command{downloaded(second), deliver("main", 0, second), &SetJob{Job: "j1", Action: JobFetched}} {
		l := newLedger(t)
		l.ok(0, nodeAt("a", 1, Level), keeping(submit("j1", stageWithResults(1))))
		l.exitWith("j1", 0, first, second)
		l.ok(0, downloaded(first), downloaded(file("b", "3")))
		l.age(40)
		l.ok(0, &CollectJobs{Jobs: []task.JobID{"j1"}})
		l.wantStored("j1", true)
		l.uses(first, UseUnfetched)
		if hint := l.s.ledgerFullHint(); !strings.Contains(hint, "lanjobs ls --name j1") {
			t.Errorf("the hint for a full ledger is %q, want the name of the job", hint)
		}
		l.ok(0, last)
		l.s = reread(t, l.s)
		l.age(29)
		l.wantStored("j1", true)
		l.ok(0, downloaded(second))
		l.age(1)
		l.wantStored("j1", false)
	}
}

func TestDownloadedResultCanStillBeDelivered(t *testing.T) {
	l, out := newLedger(t), file("a", "1")
	l.ok(0, nodeAt("a", 1, Level), keeping(submit("j1", stageWithResults(1))))
	l.exitWith("j1", 0, out)
	l.ok(0, downloaded(out), deliver("main", 0, out))
	l.uses(out, UseDelivered)
}

func TestJobExpiresWithoutAResultOrWithAWrittenRetain(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), keeping(submit("empty", stageWithResults(1))), submit("written", stageWithResults(1)))
	l.exitWith("empty", 0)
	l.exitWith("written", 0, file("a", "1"))
	l.age(30)
	l.wantStored("empty", false)
	l.wantStored("written", false)
}

// Machines delete each file that the ledger does not need, and the logs of each job that it does not have.
func TestScheduleThatNobodyFetchesStopsGrowingAndKeepsItsNewestSuccess(t *testing.T) {
	l, st := newLedger(t), stageWithResults(1)
	st.Retry.Attempts = 1
	l.ok(0, nodeAt("a", 1, Level), keeping(scheduled("nightly", task.OverlapSkip, st)))
	night := func(n, code int, files ...task.File) {
		id := fmt.Sprint("run", n)
		l.ok(0, &FireSchedule{Name: "nightly", Due: 1, Job: task.JobID(id), Manual: true})
		l.exitWith(id, code, files...)
		l.age(1)
	}
	for n := range 100 {
		night(n, 0, task.File{Name: "out", Size: 1, Sum: task.Sum(fmt.Sprintf("%064x", n))})
		files := map[task.Sum]bool{}
		l.s.EachUse(func(sum task.Sum, _ FileUse, job task.JobID) {
			if job != "" {
				files[sum] = true
			}
		})
		if want := min(n+1, 29); l.s.Jobs.Len() != want || len(files) != want {
			t.Fatalf("after night %d there are %d jobs and %d results, want %d of each", n, l.s.Jobs.Len(), len(files), want)
		}
	}
	for n := 100; n < 140; n++ {
		night(n, n%2) // a failure, or a success that has found nothing to do
	}
	l.ok(0, &CollectJobs{Jobs: []task.JobID{"run99"}})
	l.wantStored("run98", false)
	l.wantStored("run99", true)
	l.ok(0, &SetSchedule{Name: "nightly", Action: ScheduleRemove})
	l.age(30)
	if n := l.s.Jobs.Len(); n > 0 {
		t.Errorf("a removed schedule has left %d jobs, want none", n)
	}
}

func TestOnlyTheNewestJobOfAScheduledLineStays(t *testing.T) {
	l := withLauncher(t)
	for _, n := range []string{"1", "2"} {
		p := l.launch("run" + n)
		l.ok(0, edited(keeping(submit("work"+n, stageWithResults(1))), func(s *task.Spec) { s.Parent = p }))
		l.exitWith("work"+n, 0, file("out", n))
		l.ok(0, exit("run"+n, 0, 0, p.Fence, 0))
	}
	l.age(40)
	for id, want := range map[task.JobID]bool{"run1": false, "work1": false, "run2": true, "work2": true} {
		l.wantStored(id, want)
	}
}
