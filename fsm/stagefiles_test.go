package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// reportJob submits j1, whose third stage gets the files of the first two.
func reportJob(t *testing.T) *ledger {
	report := stage("report", 2, "data", "train")
	report.FilesFrom, report.MoreFilesFrom = "data", []string{"train"}
	return jobOf(t, withResults(stage("data", 1)), withResults(stage("train", 1)), report)
}

func TestAStageGetsTheFilesOfAllListedStages(t *testing.T) {
	l := reportJob(t)
	l.pass(0, 0, []task.File{oldB}, file("equal", "5"), file("out/a", "1"))
	l.pass(1, 0, []task.File{oldA}, file("equal", "5"), file("out/b", "2"))
	got := showFiles(task.Map(l.s.Jobs.Get("j1").FilesFrom(2), func(f StageFile) task.File { return f.File }))
	if got != "equal=5 out/a=1 out/b=2" {
		t.Error(got)
	}
	if j := l.s.Jobs.Get("j1"); j.Stages[2].State != task.StageOpen || !j.Spec.FeedsLaterStage(1) {
		t.Errorf("the last stage is %s, or the second has final results", j.Stages[2].State)
	}
}

func TestTwoThingsOfOneNameFailTheStageBeforeItStarts(t *testing.T) {
	for _, other := range []task.File{file("x", "2"), file("x/y", "1")} {
		l := reportJob(t)
		l.pass(0, 0, nil, file("x", "1"))
		l.pass(1, 0, nil, other)
		j := reread(t, l.s).Jobs.Get("j1")
		reason := j.StageReason(2)
		if j.State != task.JobFailed || !strings.Contains(reason, " data") || !strings.Contains(reason, " train") || !strings.Contains(reason, " x") {
			t.Fatalf("%s: the job is %s: %s", other.Name, j.State, reason)
		}
		l.ok(0, &RetryJob{Job: "j1", Stage: "train", All: true})
		l.pass(1, 0, nil, file("renamed", "2"))
		if j := l.s.Jobs.Get("j1"); j.Stages[2].State != task.StageOpen || j.Stages[2].Counts[task.ShardPending] != 2 {
			t.Errorf("after the retry, the stage is %s", j.Stages[2].State)
		}
	}
}

// withResults returns a stage whose results are all files.
func withResults(st task.StageSpec) task.StageSpec {
	st.Results, st.Retry.Attempts = []string{"**", "model"}, 1
	return st
}

func jobOf(t *testing.T, stages ...task.StageSpec) *ledger {
	l, a := newLedger(t), node("a", 1)
	a.Info.Level = Level
	l.ok(0, a, submit("j1", stages...))
	return l
}

// pass lets a shard of j1 succeed with untouched inputs, and with the files that it has made.
func (l *ledger) pass(stage, shard int, untouched []task.File, made ...task.File) {
	l.t.Helper()
	fence := l.one("j1", stage, shard)
	passed := results(stage, shard, fence, false, untouched...)
	passed.Untouched = true
	l.ok(0, passed, results(stage, shard, fence, true, made...), exit("j1", stage, shard, fence, 0))
}

// offers checks the results of a stage of j1, each as its name and the first digit of its checksum.
func (l *ledger) offers(stage int, want string) {
	l.t.Helper()
	if got := showFiles(reread(l.t, l.s).Jobs.Get("j1").Stages[stage].Results()); got != want {
		l.t.Fatalf("the results are %q, want %q", got, want)
	}
}

func showFiles(files []task.File) string {
	return strings.Join(task.Map(files, func(f task.File) string { return f.Name + "=" + string(f.Sum[:1]) }), " ")
}

var oldA, oldB, weights = file("out/a", "0"), file("out/b", "0"), file("model", "9")

// untouched adds a stage that has passed an input on, and one that still runs.
func (w laterWork) untouched() {
	w.must(submit("jpassed", withResults(stage("main", 1))), submit("jpassing", withResults(stage("main", 2))))
	for _, job := range []string{"jpassed", "jpassing"} {
		l := w.lease(job, 0)
		w.must(&PutResults{Ref: l.Ref, Fence: l.Fence, Files: []task.File{weights}, Untouched: true})
		w.end(l, task.Outcome{End: task.EndExited})
	}
}

func TestAMadeFileWinsOverAnUntouchedInputInEitherOrder(t *testing.T) {
	l := jobOf(t, withResults(stage("main", 2)))
	l.pass(0, 0, []task.File{weights, oldB}, file("out/a", "1"))
	l.offers(0, "out/a=1")
	l.needs("019")
	l.pass(0, 1, []task.File{weights, oldA}, file("out/b", "2"))
	l.offers(0, "model=9 out/a=1 out/b=2")
}

func TestTwoMadeFilesConflictEvenIfOneHasTheOldContent(t *testing.T) {
	l := jobOf(t, withResults(stage("main", 2)))
	l.pass(0, 0, nil, oldA)
	l.refused("conflict", results(0, 1, l.one("j1", 0, 1), true, file("out/a", "1")))
}

func TestStaleResultOfAFailedShardIsWithheld(t *testing.T) {
	sent := withResults(stage("main", 2))
	sent.Files = []task.File{weights, oldA, oldB}
	l := jobOf(t, sent)
	l.pass(0, 0, []task.File{weights, oldB}, file("out/a", "1"))
	l.ok(0, exit("j1", 0, 1, l.one("j1", 0, 1), 1))
	l.offers(0, "model=9 out/a=1")

	l = jobOf(t, withResults(stage("main", 3)))
	oldC := file("out/c", "0")
	l.pass(0, 0, []task.File{weights, oldB, oldC}, file("out/a", "1"))
	l.pass(0, 1, []task.File{weights, oldA, oldC}, file("out/b", "2"))
	l.ok(0, exit("j1", 0, 2, l.one("j1", 0, 2), 1))
	l.offers(0, "model=9 out/a=1 out/b=2")
}

func TestRetryRemovesUntouchedInputsFromResults(t *testing.T) {
	l := jobOf(t, withResults(stage("main", 2)))
	l.pass(0, 0, []task.File{weights, file("b", "0")})
	l.ok(0, exit("j1", 0, 1, l.one("j1", 0, 1), 1))
	l.ok(0, &RetryJob{Job: "j1"})
	l.offers(0, "")
	l.pass(0, 1, []task.File{file("model", "8")}, file("b", "2")) // an update has changed the model
	l.offers(0, "b=2 model=8")
}

func TestManyOldResultsAreNotListedByEachShard(t *testing.T) {
	const n = 250
	l := jobOf(t, withResults(stage("main", n)))
	var old []task.File
	for k := range n {
		old = append(old, file(fmt.Sprintf("out/%03d", k), "0"))
	}
	for k := range n {
		l.pass(0, k, withoutIndex(old, k), file(old[k].Name, "1"))
		if listed := l.s.Jobs.Get("j1").Stages[0].results.untouched; listed > task.MaxFiles+n {
			t.Fatalf("%d shards list %d files", k+1, listed)
		}
	}
	if got := showFiles(l.s.Jobs.Get("j1").Stages[0].Results()); strings.Count(got, "=1") != n {
		t.Error(got)
	}
}

func TestAnUntouchedInputIsFinalOnlyIfNoOtherStageMakesIt(t *testing.T) {
	l := jobOf(t, withResults(stage("one", 1)), withResults(stage("two", 1)))
	isFinal := func(name string) bool { return l.s.Jobs.Get("j1").FinalUntouched(0)(name) }
	l.pass(0, 0, []task.File{weights, oldB})
	if isFinal("out/b") {
		t.Error("it is final while the other stage may make it")
	}
	l.pass(1, 0, []task.File{weights}, file("out/b", "2"))
	if isFinal("out/b") || !isFinal("model") {
		t.Errorf("out/b: %v, model: %v", isFinal("out/b"), isFinal("model"))
	}
}

func TestAnInputThatIsPassedOnByNameIsFinalBesideAFailedStage(t *testing.T) {
	l := jobOf(t, withResults(stage("one", 1)), withResults(stage("two", 1)))
	l.pass(0, 0, []task.File{weights, oldB})
	l.ok(0, exit("j1", 1, 0, l.one("j1", 1, 0), 1))
	isFinal := l.s.Jobs.Get("j1").FinalUntouched(0)
	if isFinal("out/b") || !isFinal("model") {
		t.Errorf("out/b: %v, model: %v", isFinal("out/b"), isFinal("model"))
	}
}

// filesIn reads what showFiles returns.
func filesIn(text string) []task.File {
	return task.Map(strings.Fields(text), func(word string) task.File {
		name, digit, _ := strings.Cut(word, "=")
		return file(name, digit)
	})
}

// endInPart runs a stage that is sent some files. Each of its shards makes some files, and then a last one fails.
func endInPart(t *testing.T, level int, success task.Success, items []string, sent string, made ...string) *ledger {
	st := withResults(stage("main", len(made)+1))
	st.Files = filesIn(sent)
	st.Items = items
	st.Success = success
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, level), submit("j1", st))
	for k, own := range made {
		l.pass(0, k, withoutNamesOf(st.Files, filesIn(own)), filesIn(own)...)
	}
	l.ok(0, exit("j1", 0, len(made), l.one("j1", 0, len(made)), 1))
	return l
}

func TestAPartialStageWithholdsOnlyWhatMayBeAnOldResult(t *testing.T) {
	for name, c := range map[string]struct {
		items       []string
		sent        string
		made        []string
		want, warns string
	}{
		"all tasks renew the same file": {
			sent: "s/2.png=0 s/about.html=0 s/index.html=0 s/x.css=0", made: []string{"s/0.html=1 s/index.html=1", "s/index.html=1"},
			want: "s/0.html=1 s/2.png=0 s/about.html=0 s/index.html=1 s/x.css=0"},
		"beside the old page of the failed shard": {
			sent: "s/2.html=0 s/index.html=0 s/x.css=0", made: []string{"s/index.html=1", "s/index.html=1"},
			want: "s/index.html=1 s/x.css=0"},
		"each item renews its own file": {
			items: []string{"in/a.csv", "in/b.csv", "in/c.csv"},
			sent:  "lib/x=0 s/a.txt=0 s/b.txt=0 s/c.txt=0", made: []string{"s/a.txt=1", "s/b.txt=1"},
			want: "lib/x=0 s/a.txt=1 s/b.txt=1"},
		"the failed item has results of other kinds": {
			items: []string{"a.jpg", "b.jpg", "c.png"},
			sent:  "s/c.png=0 s/c.png.txt=0 s/c/index=0 s/calm.js=0 s/small-c.gif=0 s/x.css=0", made: []string{"s/x.css=1", "s/x.css=1"},
			want: "s/calm.js=0 s/x.css=1", warns: "s/c.png"},
		"with names that tell nothing": {
			sent: "s/a.jpg=0 s/b.jpg=0 s/c.png=0", made: []string{"s/a.jpg=1", "s/b.jpg=1"},
			want: "s/a.jpg=1 s/b.jpg=1", warns: "s/c.png"},
		"with the same content as before": {
			sent: "s/a.html=0 s/c.html=0 s/x.css=0", made: []string{"s/a.html=0", "s/b.html=1"},
			want: "s/a.html=0 s/b.html=1 s/x.css=0", warns: "s/c.html"},
		"only one task succeeds": {
			sent: "s/a.html=0 s/b.html=0 s/x.css=0", made: []string{"s/a.html=1"},
			want: "s/a.html=1 s/x.css=0", warns: "s/b.html"},
	} {
		t.Run(name, func(t *testing.T) {
			l := endInPart(t, Level, task.Success{Count: 1}, c.items, c.sent, c.made...)
			l.offers(0, c.want)
			named := task.Map(l.s.Jobs.Get("j1").Warnings, func(w Warning) string { return w.Name })
			if !slices.Equal(named, strings.Fields(c.warns)) {
				t.Errorf("the warnings name %q, want %q", named, c.warns)
			}
			if c.warns != "" && l.s.NeededLevel() != withholdingSelectively.Level {
				t.Errorf("the state needs level %d", l.s.NeededLevel())
			}
			l.ok(0, &RetryJob{Job: "j1"})
			l.wantWarnings("j1")
		})
	}
}

func TestAFailedStageAndAnEarlierLevelWithholdTheWholeFolder(t *testing.T) {
	const sent, made = "s/index.html=0 s/x.css=0", "s/index.html=1"
	endInPart(t, Level, task.Success{}, nil, sent, made, made).offers(0, made)
	endInPart(t, withholdingSelectively.Level-1, task.Success{Count: 1}, nil, sent, made, made).offers(0, made)
}

// withheld adds a partial stage that passes one input on, and withholds another.
func (w laterWork) withheld() {
	st := withResults(stage("main", 2))
	st.Files = filesIn("s/a.html=0 s/b.html=0 s/x.css=0")
	st.Success.Count = 1
	w.must(submit("jwithholds", st))
	l := w.lease("jwithholds", 0)
	w.must(&PutResults{Ref: l.Ref, Fence: l.Fence, Files: st.Files[1:], Untouched: true})
	w.must(&PutResults{Ref: l.Ref, Fence: l.Fence, Files: filesIn("s/a.html=1"), Final: true})
	w.exit(l, 0)
	w.exit(w.lease("jwithholds", 1), 1)
}
