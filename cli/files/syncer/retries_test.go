package syncer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// fakeLedger is the Ledger of a world. It learns of a task's first success when the world delivers it.
type fakeLedger struct {
	world    *world
	jobs     map[task.JobID]*ledgerJob
	fence    task.Fence
	receipts map[string]Receipt
	isDown   bool
	requests int
}

type ledgerJob struct {
	fences  map[Success]task.Fence // the keys have no fence
	retries int
	updates int
	edits   task.Edits
}

func (l *fakeLedger) serve(inv *Invocation) {
	inv.Ledger = l
	inv.ReceiptAt = func(path string) Receipt { return l.receipts[path] }
}

func (l *fakeLedger) job(id task.JobID) *ledgerJob {
	if l.jobs[id] == nil {
		l.jobs[id] = &ledgerJob{fences: map[Success]task.Fence{}}
	}
	return l.jobs[id]
}

// succeed returns the fence of a task's success, which is a new one if the task had none.
func (l *fakeLedger) succeed(id task.JobID, which Success) task.Fence {
	j := l.job(id)
	if j.fences[which] == 0 {
		l.fence++
		j.fences[which] = l.fence
	}
	return j.fences[which]
}

// retry resets a task, and lets it succeed unless it fails.
func (l *fakeLedger) retry(id task.JobID, which Success, fails bool) {
	j := l.job(id)
	j.retries++
	delete(j.fences, which)
	if !fails {
		l.succeed(id, which)
	}
}

// edit updates a job to the work with a number. The submitted work has the number 0.
func (l *fakeLedger) edit(id task.JobID, work int) {
	j := l.job(id)
	j.retries++
	j.updates = work
	j.edits = task.Edits{Count: j.edits.Count + 1, Since: cmp.Or(j.edits.Since, l.fence+1)}
}

func (l *fakeLedger) Versions(context.Context) map[task.JobID]JobVersion {
	l.requests++
	versions := map[task.JobID]JobVersion{}
	for id, j := range l.jobs {
		if j.retries > 0 && !l.isDown {
			versions[id] = JobVersion{Tag: fmt.Sprint(j.retries, "-", len(j.fences)), Edits: j.edits}
		}
	}
	return versions
}

func (l *fakeLedger) JobDigest(_ context.Context, id task.JobID) (string, error) {
	l.requests++
	return fmt.Sprint(l.job(id).updates), nil
}

func (l *fakeLedger) Successes(_ context.Context, id task.JobID) (all []Success, _ error) {
	l.requests++
	for success, fence := range l.job(id).fences {
		success.Fence = fence
		all = append(all, success)
	}
	return all, nil
}

// retry runs the task of a file again, as if it had read some content.
func (w *world) retry(job task.JobID, item, content string) {
	w.jobs[job].read[item] = content
	w.ledger.retry(job, Success{Path: w.path(item)}, strings.Contains(content, "bad"))
}

// deliverOutside writes a result as retry --wait --force does.
func (w *world) deliverOutside(job task.JobID, name, text string) {
	w.write(name, text)
	w.ledger.receipts[w.path(name)] = Receipt{Job: job, Size: int64(len(text)), Sum: filestore.SumOfText(text)}
}

// retryRow runs the task of a row again, with an output of the form TEXT#NUMBER.
func (s *sweep) retryRow(job task.JobID, shard int, output string) {
	s.rowJobs[job].output[shard] = output
	s.ledger.retry(job, Success{Shard: shard}, strings.Contains(output, "bad"))
}

func (w *world) wantStarted(want int) {
	w.t.Helper()
	if w.started != want {
		w.t.Fatalf("%d items have been submitted, want %d\n%s%s", w.started, want, &w.said, w.read(w.recordName()))
	}
}

func (s *sweep) wantRows(newlyFailed int, want ...string) {
	s.t.Helper()
	sum, err := s.sync()
	if err != nil || sum.NewlyFailed != newlyFailed || !slices.Equal(s.printed, want) {
		s.t.Fatalf("printed %q with %+v, want %q and %d failures: %v\n%s%s", s.printed, sum, want, newlyFailed, err, &s.said, s.read(s.recordName()))
	}
}

// onceWhen calls do between the steps of a job, the first time that a condition holds.
func (w *world) onceWhen(condition func() bool, do func()) {
	isDone := false
	w.between = func() error {
		if !isDone && condition() {
			isDone = true
			do()
		}
		return nil
	}
}

// oneFileDone returns a world in which the job j1 has made a.out from a.src.
func oneFileDone(t *testing.T) *world {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.wantRun(oneMade)
	return w
}

func TestLaterSuccessOfAFileIsFetchedOnce(t *testing.T) {
	w := oneFileDone(t)
	w.retry("j1", "a.src", "again")
	w.wantRun(oneMade)
	w.wantFile("a.out", "w(again)")
	w.wantStarted(1)
	w.wantKept("w(1)")
	w.ledger.requests = 0
	w.wantRun(Summary{Done: 1})
	if w.ledger.requests != 1 {
		t.Errorf("a run with nothing to do has sent %d requests, want 1", w.ledger.requests)
	}
}

func TestLaterSuccessIsFetchedWhenTheClusterAnswersAgain(t *testing.T) {
	w := oneFileDone(t)
	w.retry("j1", "a.src", "again")
	w.ledger.isDown = true
	w.wantRun(Summary{Done: 1})
	w.ledger.isDown = false
	w.wantRun(oneMade)
	w.wantFile("a.out", "w(again)")
}

func TestFileThatIsRetriedDuringItsRunIsFetchedByThatRun(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.write("b.src", "2")
	w.onceWhen(func() bool { return w.read("b.out") != "" }, func() { w.retry("j2", "a.src", "again") })
	w.wantRun(Summary{Done: 2, Made: 2, Jobs: 2})
	w.wantFile("a.out", "w(again)")
	w.wantStarted(2)
}

func TestFileOfAnEarlierRunThatIsRetriedDuringARunIsFetchedByIt(t *testing.T) {
	w := oneFileDone(t)
	w.write("b.src", "2")
	w.onceWhen(func() bool { return true }, func() { w.retry("j1", "a.src", "again") })
	w.wantRun(Summary{Done: 2, Made: 2, Jobs: 2})
	w.wantFile("a.out", "w(again)")
}

func TestScheduleFetchesAFailedFileThatWasRetried(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "bad")
	w.wantRun(Summary{Failed: 1, NewlyFailed: 1, Jobs: 1})
	w.retry("j1", "a.src", "bad again")
	w.wantRun(Summary{Failed: 1})
	w.retry("j1", "a.src", "lucky")
	w.wantRun(oneMade)
	w.wantFile("a.out", "w(lucky)")
	w.wantStarted(1)
}

// The entry of an equal file with an equal result looks like that of the same file under a former name.
func TestLaterSuccessOfAFileWithATwinIsFetched(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.write("b.src", "1")
	w.wantRun(Summary{Done: 2, Made: 2, Jobs: 1})
	w.retry("j2", "a.src", "again")
	w.wantRun(Summary{Done: 2, Made: 1, Jobs: 1})
	w.wantFile("a.out", "w(again)")
}

func TestFailedRerunKeepsTheResult(t *testing.T) {
	w := oneFileDone(t)
	w.retry("j1", "a.src", "bad")
	w.wantRun(Summary{Done: 1})
	w.wantFile("a.out", "w(1)")
}

func TestLaterSuccessFromOtherInputsRunsAgain(t *testing.T) {
	for name, change := range map[string]func(w *world){
		"the job was updated":   func(w *world) { w.ledger.job("j1").updates++ },
		"an edit was undone":    func(w *world) { w.write("a.src", "1") },
		"the job was just lost": func(w *world) { delete(w.jobs, "j1") },
	} {
		t.Run(name, func(t *testing.T) {
			w := oneFileDone(t)
			w.retry("j1", "a.src", "draft")
			change(w)
			if sum, err := w.sync(); err != nil || sum.Made != 1 {
				t.Fatalf("got %+v, want one file made: %v", sum, err)
			}
			w.wantFile("a.out", "w(1)")
			w.wantStarted(2)
		})
	}
}

func TestRunAfterAnUndoneEditDoesNotVouchForARetry(t *testing.T) {
	w := oneFileDone(t)
	w.write("a.src", "1")
	w.wantRun(Summary{Done: 1})
	w.retry("j1", "a.src", "draft")
	w.wantRun(oneMade)
	w.wantFile("a.out", "w(1)")
}

func TestLaterSuccessInAnOlderJobRunsItsItemAgain(t *testing.T) {
	w := oneFileDone(t)
	w.write("a.src", "2")
	w.wantRun(oneMade)
	w.retry("j1", "a.src", "1")
	w.wantRun(oneMade)
	w.wantRun(Summary{Done: 1})
	w.wantFile("a.out", "w(2)")
	w.wantStarted(3)
}

func TestResultThatGetHasBroughtBackFromAnOlderJobIsMadeAgain(t *testing.T) {
	w := oneFileDone(t)
	w.cfg.Force = true
	w.write("a.src", "2")
	w.wantRun(oneMade)
	w.deliverOutside("j1", "a.out", "w(1)")
	w.wantRun(oneMade)
	w.wantRun(Summary{Done: 1})
	w.wantFile("a.out", "w(2)")
}

func TestRetryInAnOlderJobLeavesItsOtherItems(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.write("b.src", "2")
	w.wantRun(Summary{Done: 2, Made: 2, Jobs: 1})
	w.write("a.src", "3")
	w.wantRun(Summary{Done: 2, Made: 1, Jobs: 1})
	w.retry("j2", "b.src", "again")
	w.wantRun(Summary{Done: 2, Made: 1, Jobs: 1})
	w.wantFile("a.out", "w(3)")
	w.wantStarted(3)
}

func TestLaterSuccessLeavesAnEditedResult(t *testing.T) {
	w := oneFileDone(t)
	w.cfg.Force = true
	w.write("a.out", "proofread")
	w.retry("j1", "a.src", "again")
	w.wantRun(Summary{Done: 1})
	w.wantRun(Summary{Done: 1})
	w.wantFile("a.out", "proofread")
	w.wantWarning()
	if got := strings.Count(w.said.String(), "has newer results for a.src"); got != 1 {
		t.Errorf("the edit is named %d times, want 1:\n%s", got, &w.said)
	}
}

func TestLaterSuccessReplacesAResultThatRetryHasDelivered(t *testing.T) {
	w := oneFileDone(t)
	w.retry("j1", "a.src", "second")
	w.deliverOutside("j1", "a.out", "w(second)")
	w.retry("j1", "a.src", "third")
	w.wantRun(oneMade)
	w.wantFile("a.out", "w(third)")
}

func TestLaterSuccessOfARowIsFetchedWithItsFile(t *testing.T) {
	s := newSweep(t, 0, "%.out")
	s.rows = []string{"a", "b"}
	s.wantRows(0, "w(a:)#1", "w(b:)#2")
	s.retryRow("j2", 0, "bad#3")
	s.retryRow("j2", 1, "again#4")
	s.wantRows(0, "w(a:)#1", "again#4")
	s.wantFile("b.out", "again")
	s.wantStarted(2)
}

func TestRowWhoseScriptWasEditedAndRestoredRunsAgain(t *testing.T) {
	s := newSweep(t, 0)
	s.rows = []string{"a"}
	s.write(script, "-1")
	s.wantRows(0, "w-1(a:)#1")
	s.retryRow("j1", 0, "draft#0")
	s.write(script, "-1")
	s.wantRows(0, "w-1(a:)#2")
}

// sweepWithRetry returns a sweep whose first row fails, and is retried with success while the second one runs.
func sweepWithRetry(t *testing.T) *sweep {
	s := newSweep(t, 0)
	s.rows = []string{"bad", "b"}
	s.onceWhen(func() bool { return s.runs == 2 }, func() { s.retryRow("j2", 0, "lucky#0") })
	return s
}

func TestTableHasTheRowThatWasRetriedDuringItsRun(t *testing.T) {
	s := sweepWithRetry(t)
	s.isTable = true
	s.wantRows(0, "lucky#0", "w(b:)#2")
	s.wantStarted(2)
}

func TestRunFailsIfARowIsRetriedAfterItWasPrinted(t *testing.T) {
	s := sweepWithRetry(t)
	s.wantRows(1, "w(bad:)#1", "w(b:)#2")
	s.wantRows(0, "lucky#0", "w(b:)#2")
	s.wantStarted(2)
}

func TestRowOfAJobThatWasUpdatedDuringItsRunRunsAgainInThatRun(t *testing.T) {
	s := newSweep(t, 0)
	s.rows, s.isTable = []string{"a", "b"}, true
	s.onceWhen(func() bool { return s.runs == 2 }, func() {
		s.ledger.job("j2").updates++
		s.retryRow("j2", 0, "draft#0")
	})
	s.wantRows(0, "w(a:)#3", "w(b:)#2")
}

func TestFirstOutcomeAfterAnEditRunsAgain(t *testing.T) {
	for name, c := range map[string]struct {
		edits   []int
		started int
	}{
		"the work has changed":            {[]int{1}, 3},
		"a second edit has undone that":   {[]int{1, 0}, 3},
		"the edit is no part of the work": {[]int{0}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "%.out")
			w.write("a.src", "1")
			w.write("b.src", "2")
			w.onceWhen(func() bool { return w.read("a.out") != "" }, func() {
				for _, work := range c.edits {
					w.ledger.edit("j2", work)
				}
			})
			_, err := w.sync()
			w.must(err)
			w.wantStarted(c.started)
			w.wantRun(Summary{Done: 2})
		})
	}
}

func TestOutcomeOfAJobThatWasEditedBetweenTwoRunsRunsAgain(t *testing.T) {
	w := newWorld(t, "%.out")
	w.write("a.src", "1")
	w.between = func() error {
		if w.ledger.fence == 0 && len(w.jobs["j1"].read) == 0 {
			return nil
		}
		return errors.New("Ctrl-C")
	}
	_, _ = w.sync()
	w.between = func() error { return nil }
	w.ledger.edit("j1", 1)
	w.retry("j1", "a.src", "draft")
	_, err := w.sync()
	w.must(err)
	w.wantFile("a.out", "w(1)")
}

// Release 0.12.0 has left such an entry if a row was retried after its failure.
func TestFinishedRowWithTheOutputOfAFailureRunsAgain(t *testing.T) {
	s := newSweep(t, 0)
	s.rows = []string{"bad"}
	s.wantRows(1, "w(bad:)#1")
	spoilt, err := readManifest(s.path(s.recordName()))
	s.must(err)
	e := spoilt.get(ManifestDir + "/bad.1")
	e.state, e.last = stateDone, attempt{}
	spoilt.put(e)
	s.must(spoilt.save())
	s.wantRows(1, "w(bad:)#2")
}

func TestNotesOfJobsAreBounded(t *testing.T) {
	w := oneFileDone(t)
	r, err := readManifest(w.path(w.recordName()))
	w.must(err)
	for i := range maxUnusedNotes + 1 {
		r.putNote(task.JobID(fmt.Sprint("old", i)), jobNote{cacheKey: "w", inputs: "i"})
	}
	w.must(r.save())
	w.write("b.src", "2")
	w.wantRun(Summary{Done: 2, Made: 1, Jobs: 1})
	r, err = readManifest(r.path)
	w.must(err)
	noted := slices.DeleteFunc(task.Map(slices.Collect(maps.Values(r.entries)), (*entry).notedJob), func(job task.JobID) bool { return job == "" })
	if slices.Sort(noted); !slices.Equal(noted, []task.JobID{"j1", "j2"}) {
		t.Errorf("the record has notes of %q, want j1 and j2", noted)
	}
}

// Tasks are retried between and during runs, some of which are interrupted.
func TestOneMoreRunHasTheLatestSuccessOfEachRow(t *testing.T) {
	for seed := range tier.Seeds(t, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			s := newSweep(t, seed, []string{"%.out"}[:seed%2]...)
			s.rows, s.isTable = []string{"a", "b", "c"}, true
			latest := []string{"w(a:)#1", "w(b:)#2", "w(c:)#3"}
			s.wantRows(0, latest...)
			random := rand.New(rand.NewPCG(uint64(seed), 2))
			retry := func() {
				shard := random.IntN(len(latest))
				latest[shard] = fmt.Sprint("retry", s.ledger.fence, "#0")
				s.retryRow("j3", shard, latest[shard])
			}
			for range 4 {
				retry()
				s.between = func() error {
					switch random.IntN(10) {
					case 0:
						retry()
					case 1:
						return errors.New("Ctrl-C")
					}
					return nil
				}
				_, _ = s.sync()
				s.between = func() error { return nil }
				s.wantRows(0, latest...)
				for shard, row := range s.rows[:len(s.rows)*len(s.results)] {
					s.wantFile(row+".out", strings.Split(latest[shard], "#")[0])
				}
			}
			s.wantStarted(len(s.rows))
		})
	}
}
