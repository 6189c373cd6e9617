package fsm

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// file returns a file whose sum repeats one digit.
func file(name, digit string) task.File {
	return task.File{Name: name, Size: 1, Sum: task.Sum(strings.Repeat(digit, 64))}
}

func results(stage, shard int, tok task.Fence, final bool, files ...task.File) *PutResults {
	return &PutResults{Ref: task.ShardRef{Job: "j1", Stage: stage, Shard: shard}, Fence: tok, Files: files, Final: final}
}

// filmJob submits job j1. Its stage "split" has two shards and one input file. Its stage "encode" has one shard per result of
// "split".
func filmJob(t *testing.T) *ledger {
	split, encode := stage("split", 2), from("encode", "split", "split")
	split.Files, split.Results, encode.Results = []task.File{file("film", "0")}, []string{"*"}, []string{"*"}
	l := newLedger(t)
	a := node("a", 1)
	a.Info.Level = Level
	l.ok(0, a, submit("j1", split, encode))
	return l
}

// leave lets a shard of j1 succeed with results.
func (l *ledger) leave(stage, shard int, files ...task.File) {
	l.t.Helper()
	tok := l.one("j1", stage, shard)
	l.ok(0, results(stage, shard, tok, true, files...), exit("j1", stage, shard, tok, 0))
}

// needs checks which files must be kept after a restore from a snapshot. Each file is named by the first digit of its checksum.
func (l *ledger) needs(digits string) {
	l.t.Helper()
	found := map[string]bool{}
	reread(l.t, l.s).EachNeeded(func(sum task.Sum) { found[string(sum[:min(len(sum), 1)])] = true })
	if got := strings.Join(slices.Sorted(maps.Keys(found)), ""); got != digits {
		l.t.Fatalf("needed: %q, want %q", got, digits)
	}
}

func TestFilesAreNeededUntilTheyAreFetched(t *testing.T) {
	l, fetched := filmJob(t), &SetJob{Job: "j1", Action: JobFetched}
	l.leave(0, 0, file("b", "1"))
	l.leave(0, 1, file("a", "2"), file("b", "1"))
	if items := l.s.Jobs.Get("j1").Stages[1].Items; !slices.Equal(items, []string{"a", "b"}) {
		t.Fatalf("items %q", items)
	}
	l.leave(1, 0, file("new-a", "3"))
	l.ok(0, fetched) // fetching has no effect before the job has ended
	l.needs("0123")
	l.ok(0, exit("j1", 1, 1, l.one("j1", 1, 1), task.DataError))
	l.needs("123")
	l.ok(0, fetched)
	l.needs("12")
	l.ok(0, &RetryJob{Job: "j1"})
	l.needs("0123")
	l.leave(1, 1, file("new-b", "4"))
	l.needs("34")
	if j := l.s.Jobs.Get("j1"); j.collectable(l.s.Uptime+requestWindow, j.Seq) {
		t.Error("many newer jobs push out results that nobody has fetched")
	}
	l.ok(0, fetched)
	l.needs("")
	nightly := stage("main", 1)
	nightly.Files = []task.File{file("model", "5")}
	l.ok(0, scheduled("s", task.OverlapAllow, nightly))
	l.needs("5")
}

func TestOnlySavedResultsOutliveAnAttempt(t *testing.T) {
	l := filmJob(t)
	old := l.one("j1", 0, 0)
	l.ok(0, results(0, 0, old, false, file("kept", "1"), file("replaced", "2")), results(0, 0, old, true, file("dropped", "3")))
	l.lead(task.DefaultTTL)
	l.expire()
	l.refused("stale_token", results(0, 0, old, true, file("late", "4")))
	l.needs("012")
	l.leave(0, 0, file("replaced", "5"))
	l.needs("015")
	tok := l.one("j1", 0, 1)
	l.refused("conflict", results(0, 1, tok, true, file("kept", "6")))
	l.refused("invalid", results(0, 1, tok, true, file("../up", "6")), results(0, 1, tok, true, file("a", "/")))
}

func TestRetryRecreatesLostResult(t *testing.T) {
	l, again := filmJob(t), &RetryJob{Job: "j1", Stage: "split", Shards: []task.Range{{First: 1, Last: 1}}}
	l.leave(0, 0, file("a", "1"))
	l.leave(0, 1, file("b", "2"))
	tok := l.one("j1", 1, 1)
	l.refused("conflict", again)
	l.ok(0, &Report{Node: "a", Ended: []task.Report{{Job: "j1", Stage: 1, Shard: 1, Fence: tok, Outcome: task.Outcome{End: task.EndNoFile, Wait: task.Minute}}}})
	if sh := l.shard("j1", 1, 1); sh.Fails+sh.Losses > 0 || sh.Due != l.s.Clock.Add(task.Minute) {
		t.Fatalf("a shard without its file: %+v", sh)
	}
	l.refused("conflict", &RetryJob{Job: "j1", Stage: "split", Shards: again.Shards, Dead: true})
	l.ok(0, again)
	l.lead(2 * task.Minute)
	l.leave(0, 1, file("b", "3"))
	l.leave(1, 0, file("new-a", "4"))
	l.leave(1, 1, file("new-b", "5"))
	l.needs("245") // 2 is the previous result
}

func TestShardWaitsAfterAllMachinesLackDiskSpace(t *testing.T) {
	l := filmJob(t)
	l.ok(0, node("b", 1))
	for i, id := range []string{"a", "b", "a", "b", "a"} {
		l.ok(0, &Report{Node: task.NodeID(id), Ended: []task.Report{{Job: "j1", Fence: l.at("j1", id, 0), Outcome: task.Outcome{End: task.EndNoRoom}}}})
		if sh := l.shard("j1", 0, 0); (sh.Due > 0) != (i == 2 || i == 4) || sh.Fails+sh.Losses > 0 {
			t.Fatalf("try %d: %+v", i, sh)
		}
		l.lead(diskFullDelay)
	}
}

func failedFiles(shard int, tok task.Fence, files ...task.File) *PutResults {
	c := results(0, shard, tok, true, files...)
	c.Failed = true
	return c
}

func TestFilesOfAFailedTaskAreNoResults(t *testing.T) {
	l := filmJob(t)
	has := func(shard int, want ...task.File) {
		t.Helper()
		got := reread(t, l.s).Jobs.Get("j1").Shard(0, shard).FailedFiles()
		if !slices.EqualFunc(got, want, func(a, b task.File) bool { return a.Name == b.Name && a.Sum == b.Sum }) {
			t.Fatalf("shard %d has %v, want %v", shard, got, want)
		}
	}
	for shard, digit := range []string{"1", "2"} { // both use the same name
		tok := l.one("j1", 0, shard)
		l.ok(0, results(0, shard, tok, false, file("saved", "3")), failedFiles(shard, tok, file("log", digit)), exit("j1", 0, shard, tok, task.DataError))
		l.refused("stale_token", failedFiles(shard, tok))
		has(shard, file("log", digit), file("saved", "3"))
	}
	l.needs("3")
	l.ok(0, &RetryJob{Job: "j1"})
	tok := l.one("j1", 0, 1)
	l.ok(0, failedFiles(1, tok), exit("j1", 0, 1, tok, task.DataError))
	has(1, file("saved", "3"))
	l.leave(0, 0, file("good", "4"))
	has(0)
	if sh := l.shard("j1", 0, 0); len(sh.Results()) != 2 || sh.Extra.Failed != nil {
		t.Errorf("after the success: %+v", sh.Extra)
	}
}

func TestFileFactsNeedTheirLevel(t *testing.T) {
	for name, change := range map[string]func(*PutResults){
		"plain":    nil,
		"date":     func(c *PutResults) { c.Files[0].Modified = 1 },
		"saved":    func(c *PutResults) { c.Files[0].Modified, c.Final = 1, false },
		"failed":   func(c *PutResults) { c.Failed = true },
		"left out": func(c *PutResults) { c.LeftOut = []task.Omission{{Name: "sub", Why: task.OmitFolder}} },
	} {
		l, want := filmJob(t), task.FirstLevel
		c := results(0, 0, l.one("j1", 0, 0), true, file("a", "1"))
		if change != nil {
			change(c)
			want = task.FileFacts.Level
		}
		if l.ok(0, c); NeedOf(c).Level != want || reread(t, l.s).NeededLevel() != want {
			t.Errorf("%s: the command needs level %d and the state %d, want %d", name, NeedOf(c).Level, l.s.NeededLevel(), want)
		}
	}
}

// conflictByScan returns the facts of the error for a shard's files, or "". It reads every other shard.
func conflictByScan(st *Stage, shard int, files []task.File) string {
	sums := map[string]task.Sum{}
	for _, f := range files {
		sums[f.Name] = f.Sum
	}
	for k := range st.Len() {
		for _, other := range slices.Concat(st.At(k).extra().Saved, st.At(k).extra().Results) {
			if own, found := sums[other.Name]; found && k != shard && own != other.Sum {
				return fmt.Sprintf("%s, and so did main/%d,", task.ShowFile(other.Name), k)
			}
		}
	}
	return ""
}

func TestResultIndexAgreesWithAScan(t *testing.T) {
	tier.Slow(t)
	conflicts := 0
	for seed := range int64(30) {
		l, w, spec := newLedger(t), &world{chooser: seeded(seed)}, batchStage(4, 0)
		l.ok(0, newest("a"), submit("j1", spec))
		for range 80 {
			l.ok(0, grant("j1", 0, 0, 1, 2, 3))
			lease := pick(w, l.s.Leases.Of("a")...)
			c := results(0, lease.Ref.Shard, lease.Fence, w.one(2))
			for range 1 + w.Intn(3) {
				c.Files = append(c.Files, file(itoa(w.Intn(8)), pick(w, "1", "1", "2")))
			}
			x := l.shard("j1", 0, c.Ref.Shard).extra()
			own := slices.Concat(x.Saved, c.Files)
			if !c.Final {
				own = append(own, x.Results...)
			}
			want := conflictByScan(&l.s.Jobs.Get("j1").Stages[0], c.Ref.Shard, own)
			r, _ := l.do(0, c)
			if got := r[0].Err; (got == nil) != (want == "") || got != nil && !strings.Contains(got.Detail, want) {
				t.Fatalf("seed %d: got %v, want %q", seed, got, want)
			}
			conflicts += min(len(want), 1)
			if w.one(3) {
				l.ok(0, exitOf(lease, pick(w, 0, task.DataError)))
				l.do(0, &RetryJob{Job: "j1", FromStart: w.one(2), All: l.s.Jobs.Get("j1").State == task.JobSucceeded})
			}
			l.wantResultsOfAScan()
		}
	}
	if conflicts == 0 {
		t.Error("no files were in conflict")
	}
}

func (l *ledger) wantResultsOfAScan() {
	l.t.Helper()
	st := &l.s.Jobs.Get("j1").Stages[0]
	got, want := map[string][2]any{}, map[string][2]any{}
	st.EachResult(func(k int, f task.File) { got[f.Name] = [2]any{k, f} })
	for k := range st.Len() {
		for _, f := range st.At(k).Results() {
			want[f.Name] = [2]any{k, f}
		}
	}
	if !reflect.DeepEqual(got, want) {
		l.t.Fatalf("got %v, want %v", got, want)
	}
}

func TestAStageHasExactlyItsLimitOfFiles(t *testing.T) {
	tier.Slow(t)
	const full = task.MaxFiles / task.MaxResults
	var files []task.File
	for i := range task.MaxResults {
		files = append(files, file(itoa(i), "1"))
	}
	for _, failed := range []bool{false, true} {
		l, a := newLedger(t), newest("a")
		a.Info.Slots = full + 1
		l.ok(0, a, submit("j1", batchStage(full+1, 0)))
		put := func(k, n int) Command {
			c := results(0, k, l.shard("j1", 0, k).Fence, true, files[:n]...)
			c.Failed = failed
			return c
		}
		l.one("j1", 0, full)
		for k := range full {
			l.one("j1", 0, k)
			l.ok(0, put(k, len(files)), put(k, len(files)))
		}
		l.refused("too_large", put(full, 1))
		l.ok(0, put(0, len(files)-1), put(full, 1))
	}
}

func deliver(stage string, shard int, f task.File) *Deliver {
	return &Deliver{Job: "j1", To: "/out on pc", Results: []task.ResultRef{{Stage: stage, Shard: shard, Name: f.Name, Sum: f.Sum}}}
}

// uses checks the highest use of a file after a restore from a snapshot.
func (l *ledger) uses(f task.File, want FileUse) {
	l.t.Helper()
	var got FileUse
	reread(l.t, l.s).EachUse(func(sum task.Sum, use FileUse, _ task.JobID) {
		if sum == f.Sum {
			got = max(got, use)
		}
	})
	if got != want {
		l.t.Fatalf("the use of %s is %d, want %d", f.Name, got, want)
	}
}

func TestDeliveredResultIsEvictableUnlessSomethingElseNeedsIt(t *testing.T) {
	l, piece, out, twin := filmJob(t), file("a", "1"), file("out", "3"), file("twin", "3")
	l.leave(0, 0, piece)
	l.leave(0, 1, file("b", "2"))
	l.leave(1, 0, out, twin)
	l.ok(0, deliver("split", 0, piece), deliver("encode", 0, out), deliver("encode", 0, out))
	l.uses(piece, UseWork)
	l.ok(0, deliver("encode", 0, file("twin", "4")), deliver("encode", 1, twin), deliver("encode", 9, twin), deliver("none", 0, twin))
	l.uses(out, UseUnfetched)
	l.ok(0, deliver("encode", 0, twin))
	if l.uses(out, UseDelivered); l.s.NeededLevel() < task.Delivering.Level {
		t.Error("an older version would drop the deliveries")
	}
	l.refused("invalid", &Deliver{Job: "j1"}, deliver("encode", 0, task.File{Name: "out"}))
	l.ok(0, &RetryJob{Job: "j1", Stage: "encode", Shards: []task.Range{{}}})
	l.leave(1, 0, out)
	l.uses(out, UseUnfetched)
}

func TestDeliveryFollowsTheFinishedItemsOfABatch(t *testing.T) {
	l, st, a, out := newLedger(t), stage("main", 1), node("a", 1), file("out", "1")
	st.Items, st.Size, st.Results, a.Info.Level = []string{"x", "y"}, 2, []string{"*"}, Level
	l.ok(0, a, submit("j1", st))
	ref, fence := task.ShardRef{Job: "j1"}, l.one("j1", 0, 0)
	l.ok(0, &Next{Ref: ref, Fence: fence}, &Next{Ref: ref, Fence: fence, Step: task.Step{Position: 1, Results: []task.File{out}}}, deliver("main", 0, out))
	l.uses(out, UseDelivered)
	l.ok(0, exit("j1", 0, 0, fence, 1))
	if l.uses(out, UseDelivered); l.s.Jobs.Get("j1").Shard(0, 0).DeliveredTo("out") != "" {
		t.Error("the next attempt's result counts as delivered")
	}
}

// deliveries adds a shard with two results, of which one is delivered.
func (w laterWork) deliveries() {
	st, out := stage("main", 2), file("out", "1")
	st.Results = []string{"*"}
	w.must(submit("jdeliver", st))
	l, c := w.lease("jdeliver", 0), deliver("main", 0, out)
	c.Job = l.Ref.Job
	w.must(&PutResults{Ref: l.Ref, Fence: l.Fence, Files: []task.File{out, file("rest", "2")}, Final: true}, exitOf(l, 0), c)
}

func TestDeliveryCostsInProportionToItsResults(t *testing.T) {
	systemtest.WantLinear(t, task.MaxDelivered/8, func(count int) func() {
		l, c := filmJob(t), &Deliver{Job: "j1", To: "/out on pc"}
		var files []task.File
		for i := range count {
			files = append(files, file(itoa(i), "1"))
			c.Results = append(c.Results, deliver("split", 0, files[i]).Results...)
		}
		l.leave(0, 0, files...)
		return func() {
			c.apply(l.s)
			if l.s.Jobs.Get("j1").Shard(0, 0).DeliveredTo("0") == "" {
				t.Error("nothing is delivered")
			}
		}
	})
}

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

func TestPreviousResultFilesAreEvictable(t *testing.T) {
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
	l.s.edit(l.s.Jobs.Get("j1").Seq).setPrevious([]PreviousResults{{Files: numberedFiles("old", MaxPreviousFiles)}})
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
