package fsm

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// oneShotStage returns a stage with results, whose tasks have a single attempt.
func oneShotStage(name string, shards int, needs ...string) task.StageSpec {
	st := stage(name, shards, needs...)
	st.Results = []string{"*"}
	st.Retry.Attempts = 1
	return st
}

// finishedPages returns a ledger whose job j1 has two successful shards, with the results a and b.
func finishedPages(t *testing.T, level int) *ledger {
	l := newLedger(t)
	l.ok(task.Second, nodeAt("a", 1, level), submit("j1", oneShotStage("main", 2)))
	l.leave(0, 0, file("a", "1"))
	l.leave(0, 1, file("b", "2"))
	return l
}

// previousFiles returns the checksums of a job's previous results, by STAGE/SHARD/NAME.
func previousFiles(j *Job) map[string]task.Sum {
	files := map[string]task.Sum{}
	for i := range j.Stages {
		for _, previous := range j.PreviousOf(i, nil) {
			for _, f := range previous.Files {
				files[fmt.Sprintf("%d/%d/%s", i, previous.Shard, f.Name)] = f.Sum
			}
		}
	}
	return files
}

// wantPrevious checks the previous results of j1 after a restore from a snapshot. Each is written as STAGE/SHARD/NAME=DIGIT.
func (l *ledger) wantPrevious(want string) {
	l.t.Helper()
	var got []string
	for name, sum := range previousFiles(reread(l.t, l.s).Jobs.Get("j1")) {
		got = append(got, name+"="+string(sum[:1]))
	}
	slices.Sort(got)
	if strings.Join(got, " ") != want {
		l.t.Fatalf("the previous results are %q, want %q", got, want)
	}
}

func TestOnlyANewerResultOfItsTaskReplacesAPreviousOne(t *testing.T) {
	l := finishedPages(t, Level)
	l.wantPrevious("")
	l.ok(0, rerunOf(1, 1))
	l.ok(0, exit("j1", 0, 1, l.one("j1", 0, 1), 1))
	l.ok(0, &RetryJob{Job: "j1"})
	l.leave(0, 1, file("b", "3"))
	l.wantPrevious("0/1/b=2")
	l.ok(0, rerunOf(0, 0))
	l.wantPrevious("0/0/a=1 0/1/b=2")
	l.ok(0, rerunOf(1, 1))
	l.wantPrevious("0/0/a=1 0/1/b=3")
	if got := l.s.NeededLevel(); got != task.PreviousResults.Level {
		t.Errorf("the state needs level %d, want %d", got, task.PreviousResults.Level)
	}
}

func TestPreviousResultsOutliveTheShardsOfALaterStage(t *testing.T) {
	l := filmJob(t)
	l.leave(0, 0, file("a", "1"))
	l.leave(0, 1, file("b", "2"))
	l.leave(1, 0, file("new-a", "3"))
	l.leave(1, 1, file("new-b", "4"))
	l.ok(0, &RetryJob{Job: "j1", Stage: "split", Shards: []task.Range{{First: 1, Last: 1}}})
	l.wantPrevious("0/1/b=2 1/0/new-a=3 1/1/new-b=4")
}

func TestAnOlderMemberPreventsPreviousResults(t *testing.T) {
	for level, want := range map[int]bool{task.PreviousResults.Level - 1: false, Level: true} {
		l := finishedPages(t, level)
		announced := l.plan(rerunOf(1, 1)).KeepsPrevious(l.s)
		l.ok(0, rerunOf(1, 1))
		kept := len(l.s.Jobs.Get("j1").Previous) > 0
		if announced != want || kept != want {
			t.Errorf("at level %d: announced %t and kept %t, want %t", level, announced, kept, want)
		}
	}
}

func TestPreviousResultsAreSpareFiles(t *testing.T) {
	l, sum := finishedPages(t, Level), file("b", "2").Sum
	wantUse := func(when string, want FileUse) {
		t.Helper()
		var got FileUse
		l.s.EachUse(func(used task.Sum, use FileUse, _ task.JobID) {
			if used == sum {
				got = max(got, use)
			}
		})
		if got != want {
			t.Errorf("%s, the use is %d, want %d", when, got, want)
		}
	}
	l.ok(0, rerunOf(1, 1))
	wantUse("during the rerun", UseDelivered)
	l.leave(0, 1, file("b", "3"))
	wantUse("after the rerun", UseDelivered)
	l.ok(0, &SetJob{Job: "j1", Action: JobFetched})
	wantUse("after the new results were fetched", UseOver)
	l.ok(0, &RemoveJob{Job: "j1"})
	if !slices.ContainsFunc(l.s.RemovedFiles(0), func(f RemovedFile) bool { return f.Sum == sum }) {
		t.Errorf("the removed files are %v, want the previous result among them", l.s.RemovedFiles(0))
	}
}

// numberedFiles returns results whose names begin with a prefix.
func numberedFiles(prefix string, n int) (files []task.File) {
	for i := range n {
		files = append(files, file(fmt.Sprintf("%s%06d", prefix, i), "1"))
	}
	return files
}

func TestAFullLedgerDropsPreviousResultsFirst(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), wideJob("old"), &CancelJob{Job: "old"}, submit("j1", oneShotStage("main", 1)))
	l.leave(0, 0, numberedFiles("a", 1000)...)
	l.ok(0, rerunOf(0, 0))
	// The limit for new jobs leaves room for the previous results and a small job, but not for a larger one.
	limit := l.s.Size() + l.s.Jobs.previousSize + 20_000
	bound := limit + limit/19
	if r := l.bounded(bound, submit("small", stage("main", 1))); r.Err != nil || len(l.s.Jobs.Get("j1").Previous) == 0 {
		t.Fatalf("with room, the submit is answered %+v, and j1 has %d previous results; want both to stay", r, len(l.s.Jobs.Get("j1").Previous))
	}
	if r := l.bounded(bound, submit("larger", stage("main", 1000))); r.Err != nil || len(r.Deleted) > 0 {
		t.Fatalf("the submit is answered %+v, want no refusal and no deleted job", r)
	}
	l.wantPrevious("")
	l.wantJobs("old j1 small larger")
}

func TestPreviousResultsTakeNoRoomFromRunningWork(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", oneShotStage("main", 1)))
	l.leave(0, 0, numberedFiles("a", 1000)...)
	bound := l.s.Size() + 5000
	l.ok(0, rerunOf(0, 0))
	fence := l.one("j1", 0, 0)
	if err := l.bounded(bound, results(0, 0, fence, true, numberedFiles("b", 1000)...)).Err; err != nil {
		t.Fatalf("the results of the rerun are refused: %v", err)
	}
	l.wantPrevious("")
}

func TestPreviousResultsWithNewNamesDoNotPileUp(t *testing.T) {
	l := finishedPages(t, Level)
	l.s.edit(l.s.Jobs.Get("j1").Seq).setPrevious([]PreviousResults{{Files: numberedFiles("old", maxPreviousFiles)}})
	l.ok(0, rerunOf(1, 1))
	l.wantPrevious("0/1/b=2")
}

// previous adds a job with a previous result, by a retry that says what it has seen.
func (w laterWork) previous() {
	w.must(submit("jprevious", oneShotStage("main", 1)))
	l := w.lease("jprevious", 0)
	w.must(&PutResults{Ref: l.Ref, Fence: l.Fence, Files: []task.File{file("page", "1")}, Final: true})
	w.exit(l, 0)
	w.must(&RetryJob{Job: "jprevious", All: true, Replaces: w.s.Jobs.Get("jprevious").Revision(), Seen: w.s.Clock})
}

// eachResetSuccess calls f for each successful shard of a job of the model that a retry resets.
func (j *mJob) eachResetSuccess(some []map[int]bool, whole []bool, f func(stage, shard int, sh *mShard)) {
	for i := range j.stages {
		for k, sh := range j.stages[i].shards {
			if sh.state == "done" && (whole[i] || some[i][k]) {
				f(i, k, sh)
			}
		}
	}
}

func (j *mJob) keepPrevious(stage, shard int, sh *mShard) {
	if j.previous == nil {
		j.previous = map[string]task.Sum{}
	}
	for name, sum := range sh.results {
		j.previous[fmt.Sprintf("%d/%d/%s", stage, shard, name)] = sum
	}
}

func (j *mJob) comparePrevious(have *Job) error {
	if got := previousFiles(have); !maps.Equal(got, j.previous) {
		return fmt.Errorf("previous results %v, model %v", got, j.previous)
	}
	return nil
}

// The other random histories rarely retry a success that has results.
func TestRandomRerunsAgreeWithTheModel(t *testing.T) {
	tier.Medium(t)
	refused, kept := 0, 0
	for seed := range int64(20) {
		m := newMachine(t, seeded(seed))
		m.upgraded = true
		do := func(c Command) Result { return m.step(&Entry{Elapsed: 1, Commands: []Command{c}})[0] }
		do(nodeAt("a", 1, Level))
		do(submit("j1", oneShotStage("main", 2), oneShotStage("next", 2, "main")))
		for n := range 80 {
			j := m.s.Jobs.Get("j1")
			i, k := m.Intn(2), m.Intn(2)
			sh := j.Shard(i, k)
			switch {
			case m.one(8) || j.State.Final():
				c := &RetryJob{RequestID: task.RequestID(itoa(n)), Job: "j1", All: m.one(2), Seen: pick(m.world, 0, m.s.Clock, max(m.s.Clock-20, 1))}
				if !m.one(4) {
					c.Stage = j.Spec.Stages[i].Name
					c.Shards = []task.Range{{First: k, Last: k}}
				}
				if err := do(c).Err; err != nil && errors.Is(err, task.ErrStaleFence) {
					refused++
				}
				m.restore()
			case sh.State.Leased():
				do(results(i, k, sh.Fence, false, file(pick(m.world, "a", "b")+itoa(k), pick(m.world, "1", "2", "3"))))
				do(exit("j1", i, k, sh.Fence, pick(m.world, 0, 0, 0, 1)))
			default:
				do(grant("j1", i, k))
			}
		}
		kept += len(m.s.Jobs.Get("j1").Previous)
	}
	if refused == 0 || kept == 0 {
		t.Errorf("%d retries were outdated and %d results were kept, want some of each", refused, kept)
	}
}
