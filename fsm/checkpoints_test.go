package fsm

import (
	"errors"
	"slices"
	"testing"

	"lanjobs/task"
)

// checkpoints adds a checkpoint with files, one that leaves a result behind, a saved result, and a task that writes the checkpoint file.
func (w laterWork) checkpoints() {
	with, without := stage("main", 1), stage("main", 2)
	with.CheckpointFiles = []string{"model", "parts"}
	without.Results = []string{"*"}
	w.must(submit("jwithfiles", with), submit("jwithout", without))
	l := w.lease("jwithfiles", 0)
	set := &task.CheckpointFiles{Patterns: with.CheckpointFiles, Files: []task.File{file("model", "7")}, Folders: []string{"parts"}, Keepers: []task.NodeID{l.Node}}
	w.must(&Checkpoint{Ref: l.Ref, Fence: l.Fence, Seq: 1, Data: []byte("1"), Output: []byte("a=1\n"), Files: set})
	l = w.lease("jwithout", 0)
	w.must(&PutResults{Ref: l.Ref, Fence: l.Fence, Files: []task.File{file("frame", "8")}}, &Checkpoint{Ref: l.Ref, Fence: l.Fence, Seq: 1, Unsaved: unsavedRows})
	w.end(l, task.Outcome{End: task.EndDrained})
	w.lease("jwithout", 0)
	l = w.lease("jwithout", 1)
	w.must(&NoteCheckpointFile{Ref: l.Ref, Fence: l.Fence})
}

// wholeCheckpoints adds a checkpoint that has a link and lacks a journal.
func (w laterWork) wholeCheckpoints() {
	st := stage("main", 1)
	st.CheckpointFiles = []string{"*"}
	w.must(submit("jwithlink", st))
	l := w.lease("jwithlink", 0)
	c := checkpointWith(0, l.Fence, 1, file("latest", "7"), file("model", "7"))
	c.Ref = l.Ref
	c.Files.Links = []task.CheckpointLink{{Name: "latest", Text: "model"}}
	c.Unsaved = unsavedJournal
	w.must(c)
}

var unsavedJournal = task.Unsaved{Kind: task.UnsavedJournal, File: "db-wal"}

func TestLaterCheckpointMakesUpForAMissingJournal(t *testing.T) {
	l := checkpointedJob(t, []string{"*"})
	fence := l.one("j1", 0, 0)
	for i, unsaved := range []task.Unsaved{unsavedJournal, {}} {
		c := checkpointWith(0, fence, uint64(i+1), file("db", "1"))
		c.Unsaved = unsaved
		l.ok(0, c)
		if got := l.s.Jobs.Get("j1").UnsavedShards(0).Unsaved; got != unsaved {
			t.Errorf("after checkpoint %d, the job warns of %+v", c.Seq, got)
		}
	}
}

func TestLinkOfACheckpointStaysInTheDirectory(t *testing.T) {
	for text, isValid := range map[string]bool{"b": true, "./b/": true, "../b": true, "../../b": false, "/b": false, "c/../b": false, "": false} {
		c := checkpointWith(0, 1, 1)
		c.Files.Links = []task.CheckpointLink{{Name: "a/link", Text: text}}
		if problem := c.check(); (problem == nil) != isValid {
			t.Errorf("a link to %q: %v", text, problem)
		}
	}
}

var unsavedRows = task.Unsaved{Kind: task.UnsavedResult, File: "rows.txt"}

// checkpointedJob submits job j1, whose two shards have these checkpoint_files and no results.
func checkpointedJob(t *testing.T, patterns []string) *ledger {
	l := newLedger(t)
	st := stage("main", 2)
	st.CheckpointFiles = patterns
	l.ok(0, nodeAt("a", 1, Level), submit("j1", st))
	return l
}

func checkpointWith(shard int, fence task.Fence, seq uint64, files ...task.File) *Checkpoint {
	set := &task.CheckpointFiles{Patterns: []string{"*"}, Files: files}
	return &Checkpoint{Ref: task.ShardRef{Job: "j1", Shard: shard}, Fence: fence, Seq: seq, Data: []byte("text"), Output: []byte("a=1"), Files: set}
}

func TestFilesOfACheckpointAreReplacedWhole(t *testing.T) {
	l := checkpointedJob(t, []string{"*"})
	first, second := l.one("j1", 0, 0), l.one("j1", 0, 1)
	l.ok(0, checkpointWith(0, first, 1, file("log", "1"), file("model", "2")), checkpointWith(1, second, 1, file("model", "3")))
	l.needs("123")
	newer := checkpointWith(0, first, 2, file("model", "4"))
	l.ok(0, newer, newer)
	l.needs("34")
	for name, c := range map[string]*Checkpoint{
		"a late one":               checkpointWith(0, first, 1, file("model", "5")),
		"other files, same number": checkpointWith(0, first, 2, file("model", "5")),
		"a name outside":           checkpointWith(0, first, 3, file("../model", "5")),
		"a name twice":             checkpointWith(0, first, 3, file("model", "5"), file("model", "6")),
		"a stale fence":            checkpointWith(0, second, 3, file("model", "5")),
	} {
		if r, _ := l.do(0, c); r[0].Err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
	l.needs("34")
	l.endAs(first, task.Outcome{End: task.EndDrained})
	again := l.one("j1", 0, 0)
	if sh := l.shard("j1", 0, 0); string(sh.Checkpoint().Output) != "a=1" || sh.CheckpointFiles().Files[0].Sum != file("", "4").Sum {
		t.Errorf("the next attempt gets %+v and %+v", sh.Checkpoint(), sh.CheckpointFiles())
	}
	l.ok(0, exit("j1", 0, 0, again, 0))
	l.needs("3")
	if sh := l.shard("j1", 0, 0); len(sh.Results()) > 0 || len(sh.Outputs()) > 0 {
		t.Errorf("the checkpoint has become a result: %+v", sh.Extra)
	}
}

func TestRetryKeepsTheFilesOfACheckpointUnlessFromTheStart(t *testing.T) {
	l := checkpointedJob(t, []string{"*"})
	fence := l.one("j1", 0, 0)
	l.ok(0, checkpointWith(0, fence, 1, file("model", "1")), &CancelJob{Job: "j1"})
	l.endAs(fence, task.Outcome{End: task.EndCancelled})
	l.needs("1")
	for fromStart, want := range map[bool][]int{false: {0}, true: nil} {
		var resuming []int
		retry := &RetryJob{Job: "j1", All: true, FromStart: fromStart}
		l.plan(retry).EachResuming(func(_, shard int) { resuming = append(resuming, shard) })
		if !slices.Equal(resuming, want) {
			t.Errorf("from the start is %v: the shards %v resume", fromStart, resuming)
		}
	}
	l.ok(0, &RetryJob{Job: "j1", FromStart: true})
	l.needs("")
}

func TestOnlyAStageWithPatternsSavesFiles(t *testing.T) {
	l := checkpointedJob(t, nil)
	if r, _ := l.do(0, checkpointWith(0, l.one("j1", 0, 0), 1, file("model", "1"))); !errors.Is(r[0].Err, task.ErrInvalid) {
		t.Errorf("got %v", r[0].Err)
	}
}

func TestWhatACheckpointLeavesBehindIsNamed(t *testing.T) {
	work := task.Unsaved{Kind: task.UnsavedWork, File: "parts/1"}
	for name, c := range map[string]struct {
		patterns      []string
		unsaved       task.Unsaved
		before, after bool // a shard is named before and after it has resumed
	}{
		"nothing":       {},
		"a result":      {unsaved: unsavedRows, before: true, after: true},
		"output lines":  {unsaved: task.Unsaved{Kind: task.UnsavedOutput}, before: true, after: true},
		"another file":  {unsaved: work, after: true},
		"an empty list": {patterns: []string{}, unsaved: unsavedRows},
	} {
		l := checkpointedJob(t, c.patterns)
		ref, fence := task.ShardRef{Job: "j1", Shard: 1}, l.one("j1", 0, 1)
		l.ok(0, &Checkpoint{Ref: ref, Fence: fence, Seq: 1, Unsaved: c.unsaved}, &Checkpoint{Ref: ref, Fence: fence, Seq: 2})
		expect := func(isNamed, resumed bool) {
			j := reread(t, l.s).Jobs.Get("j1")
			got, want := j.UnsavedShards(0), UnsavedShards{}
			if isNamed {
				want = UnsavedShards{Unsaved: c.unsaved, First: 1, Count: 1, Resumed: resumed}
			}
			if got != want || isNamed && (len(j.Warnings) != 1 || j.IsEarly(j.Warnings[0]) == resumed) {
				t.Errorf("%s: got %+v with the warnings %+v, want %+v", name, got, j.Warnings, want)
			}
		}
		expect(c.before, false)
		l.endAs(fence, task.Outcome{End: task.EndDrained})
		fence = l.one("j1", 0, 1)
		expect(c.after, true)
		l.ok(0, exit("j1", 0, 1, fence, 1), &RetryJob{Job: "j1", FromStart: true})
		expect(false, false)
	}
}

func TestACheckpointTakesBackTheWarningAboutItsFile(t *testing.T) {
	l := checkpointedJob(t, nil)
	ref, fence := task.ShardRef{Job: "j1"}, l.one("j1", 0, 0)
	note := &NoteCheckpointFile{Ref: ref, Fence: fence}
	for i, step := range []struct {
		c    Command
		want int
	}{{note, 1}, {note, 1}, {&Checkpoint{Ref: ref, Fence: fence, Seq: 1}, 0}, {note, 0}} {
		l.ok(0, step.c)
		if got := l.s.Jobs.Get("j1").Warnings; len(got) != step.want {
			t.Errorf("step %d: the warnings are %+v", i, got)
		}
	}
}

func TestSavedResultsWithNewContentAreProgress(t *testing.T) {
	for digits, fails := range map[string]bool{"123": false, "111": true} {
		l := newLedger(t)
		st := stage("main", 1)
		st.Results = []string{"*"}
		l.ok(0, nodeAt("a", 1, Level), submit("j1", st))
		for _, digit := range digits {
			fence := l.one("j1", 0, 0)
			l.ok(task.Second, results(0, 0, fence, false, file("model", string(digit))))
			l.ok(task.Second)
			l.endAs(fence, unproven(task.StopSleep, 5*task.Second))
		}
		if sh := l.shard("j1", 0, 0); (sh.State == task.ShardFailed) != fails {
			t.Errorf("after the contents %s the shard is %s", digits, sh.State)
		}
	}
}
