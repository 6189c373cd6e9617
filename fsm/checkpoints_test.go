package fsm

import (
	"errors"
	"slices"
	"strings"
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

func TestUnsavedStateOfACheckpointWarns(t *testing.T) {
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

func TestCheckpointClearsTheCheckpointFileWarning(t *testing.T) {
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

// earlierCheckpoints adds a shard that has gone back to the checkpoint before a stop's save.
func (w laterWork) earlierCheckpoints() {
	w.must(submit("jwentback", autoSaved(2)))
	l := w.lease("jwentback", 0)
	for i, digit := range []string{"7", "8"} {
		c := checkpointWith(0, l.Fence, uint64(i+1), file("state", digit))
		c.Ref = l.Ref
		c.AfterStop = i > 0
		w.must(c)
	}
	w.end(l, task.Outcome{End: task.EndDrained})
	for range 2 {
		w.end(w.lease("jwentback", 0), task.Outcome{End: task.EndExited, ExitCode: 1})
	}
}

func autoSaved(attempts int) task.StageSpec {
	st := stage("main", 1)
	st.CheckpointFiles = []string{"*"}
	st.CheckpointEvery = task.Minute
	st.Retry.Attempts = attempts
	st.Retry.Initial = 0
	return st
}

// savingShard plays the attempts of a shard with checkpoint_every.
type savingShard struct {
	*ledger
	fence  task.Fence // 0 between two attempts
	seq    uint64
	starts string // the state from which each resumed attempt has started
}

func newSavingShard(t *testing.T, attempts int) *savingShard {
	s := &savingShard{ledger: newLedger(t)}
	s.ok(0, nodeAt("a", 1, Level), submit("j1", autoSaved(attempts)))
	return s
}

// play runs steps such as "save:1", "stop:2" and "fail". A digit is the content of the state, and a second one that of a log.
func (s *savingShard) play(story string) {
	for step := range strings.FieldsSeq(story) {
		verb, digits, _ := strings.Cut(step, ":")
		if verb == "retry" {
			s.ok(0, &RetryJob{Job: "j1"})
			continue
		}
		if verb == "cancel" {
			s.ok(0, &CancelJob{Job: "j1"})
			continue
		}
		s.begin()
		if digits != "" {
			s.save(digits, verb != "save")
		}
		if verb != "save" {
			s.endAs(s.fence, endOfStep[verb])
			s.fence = 0
		}
	}
}

var endOfStep = map[string]task.Outcome{
	"stop":    {End: task.EndDrained},
	"timeout": {End: task.EndTimeout},
	"nofile":  {End: task.EndNoFile},
	"done":    {End: task.EndExited},
	"fail":    {End: task.EndExited, ExitCode: 1},
	"fatal":   {End: task.EndExited, ExitCode: 64},
}

func (s *savingShard) begin() {
	if s.fence != 0 {
		return
	}
	s.fence = s.one("j1", 0, 0)
	sh := reread(s.t, s.s).Jobs.Get("j1").Shard(0, 0)
	from := sh.ResumesFrom()
	if from == nil {
		return
	}
	state := string(sh.ResumesWith().Files[0].Sum[:1])
	if from.Seq != s.seq || string(from.Output) != state {
		s.t.Errorf("after checkpoint %d, an attempt gets %+v with the state %s", s.seq, from, state)
	}
	s.starts += state
}

func (s *savingShard) save(digits string, afterStop bool) {
	s.seq++
	c := checkpointWith(0, s.fence, s.seq, file("a-state", digits[:1]))
	if len(digits) > 1 {
		c.Files.Files = append(c.Files.Files, file("log", digits[1:]))
	}
	c.Output = []byte(digits[:1])
	c.AfterStop = afterStop
	s.ok(0, c, c)
}

func TestFallbackToEarlierCheckpointIsTheLastResort(t *testing.T) {
	const failed, succeeded = task.ShardFailed, task.ShardSucceeded
	for name, c := range map[string]struct {
		attempts int
		story    string
		starts   string
		state    task.ShardState
		warns    bool
		needs    string
	}{
		"the save is spoilt":         {3, "save:1 stop:2 fail fail fail done", "2221", succeeded, true, ""},
		"two other failures":         {3, "save:1 stop:2 fail fail done", "222", succeeded, false, ""},
		"one attempt":                {1, "save:1 stop:2 fail", "2", failed, false, "2"},
		"a permanent code":           {2, "save:1 stop:2 fail fatal", "22", failed, false, "12"},
		"nothing earlier":            {2, "stop:2 fail fail", "22", failed, false, "2"},
		"the same content":           {2, "save:1 stop:1 fail fail", "11", failed, false, "1"},
		"a later save":               {2, "save:1 stop:2 save:3 fail fail", "23", failed, false, "3"},
		"only one more":              {2, "save:1 stop:2 fail fail fail", "221", failed, true, "12"},
		"a retry has the newer":      {2, "save:1 stop:2 fail fail fail retry done", "2212", succeeded, false, ""},
		"a retry after a cancel":     {2, "save:1 stop:2 fail fail cancel retry done", "222", succeeded, false, ""},
		"the extra attempt moves":    {2, "save:1 stop:2 fail fail stop done", "2211", succeeded, true, ""},
		"the extra attempt saves":    {2, "save:1 stop:2 fail fail save:3 fail", "221", failed, true, "3"},
		"the handler crashes again":  {2, "save:1 stop:2 fail fail stop:3 fail done", "22131", succeeded, true, ""},
		"the earlier files are gone": {2, "save:1 stop:2 fail fail nofile", "221", failed, true, "12"},
		"only a log has changed":     {2, "save:17 stop:28 stop:29 fail fail done", "2221", succeeded, true, ""},
		"progress between two stops": {2, "save:17 stop:28 stop:39 fail fail done", "2332", succeeded, true, ""},
		"timeouts that save":         {2, "save:1 timeout:2 timeout:3", "2", failed, false, "23"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSavingShard(t, c.attempts)
			s.play(c.story)
			j := s.s.Jobs.Get("j1")
			if state := j.Shard(0, 0).State; s.starts != c.starts || state != c.state || j.storesReported() != c.warns {
				t.Errorf("the attempts began at %s, the shard is %s, and the warnings are %+v", s.starts, state, j.Warnings)
			}
			s.needs(c.needs)
		})
	}
}

func TestEarlierCheckpointFilesAreEvictableUntilInUse(t *testing.T) {
	s := newSavingShard(t, 2)
	for _, step := range []struct {
		story string
		want  FileUse
	}{{"save:1 stop:2", UseDelivered}, {"fail fail", UseWork}, {"fail", UseDelivered}} {
		s.play(step.story)
		var got FileUse
		s.s.EachUse(func(sum task.Sum, use FileUse, _ task.JobID) {
			if sum == file("", "1").Sum {
				got = use
			}
		})
		last := s.shard("j1", 0, 0).CheckpointFiles().Files[0]
		if got != step.want || last.Sum != file("", "2").Sum {
			t.Errorf("after %q, the earlier file has use %d, and the last checkpoint has %+v", step.story, got, last)
		}
	}
	s.ok(0, &RetryJob{Job: "j1", FromStart: true})
	s.needs("")
}

func TestFullLedgerStoresCheckpointAfterStopWithoutFallback(t *testing.T) {
	s := newSavingShard(t, 2)
	s.play("save:1")
	c := checkpointWith(0, s.fence, 2, file("a-state", "2"))
	c.Output = []byte("2")
	c.AfterStop = true
	if problem := s.bounded(s.s.Size(), c).Err; problem != nil {
		t.Fatal(problem)
	}
	s.needs("2")
}

// revivedFiles adds a checkpoint with an open file that its task has deleted at a stop.
func (w laterWork) revivedFiles() {
	w.must(submit("jrevived", autoSaved(2)))
	l := w.lease("jrevived", 0)
	c := checkpointWith(0, l.Fence, 1, file("half", "7"))
	c.Ref = l.Ref
	c.Files.Open = []string{"half"}
	w.must(c, deleting(l, task.DeletedFile{Name: "half"}))
}

// deleting returns the report of a drained attempt that has deleted files.
func deleting(l *Lease, deleted ...task.DeletedFile) *Report {
	r := leaving(l, "")
	r.Ended[0].Outcome = task.Outcome{End: task.EndDrained}
	r.Ended[0].Deleted = deleted
	return r
}

func TestCheckpointMarksTheFilesThatAStopHasDeleted(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", autoSaved(2)))
	fence := l.one("j1", 0, 0)
	size := file("", "1").Size
	c := checkpointWith(0, fence, 1, file("closed", "1"), file("grown", "1"), file("log", "1"), file("open", "1"))
	c.Files.Open = []string{"log", "open"}
	atStop := checkpointWith(0, fence, 2, file("log", "2"))
	atStop.AfterStop = true
	deleted := []task.DeletedFile{{Name: "closed", GrownTo: size}, {Name: "grown", GrownTo: size + 1}, {Name: "open"}, {Name: "unsaved"}}
	l.ok(0, c, atStop, deleting(l.s.Leases.Get(fence), deleted...))
	if got := l.shard("j1", 0, 0).ResumesWith().Revived; len(got) > 0 {
		t.Errorf("a save without the files revives %+v", got)
	}
	for range 2 {
		l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), 1))
	}
	l.ok(0, deleting(l.s.Leases.Get(l.one("j1", 0, 0)), task.DeletedFile{Name: "grown"}))
	want := []task.RevivedFile{{Name: "grown"}, {Name: "open"}}
	if got := reread(t, l.s).Jobs.Get("j1").Shard(0, 0).ResumesWith().Revived; !slices.Equal(got, want) {
		t.Errorf("the earlier checkpoint revives %+v", got)
	}
}

var busyModel = task.Obstacle{Kind: task.ObstacleHalfWritten, Detail: "model"}

// obstacles adds a task with checkpoint_every that finds no moment to save, and starts again.
func (w laterWork) obstacles() {
	st := stage("main", 1)
	st.CheckpointFiles = []string{"model"}
	st.CheckpointEvery = task.Minute
	w.must(submit("jobstacle", st))
	l := w.lease("jobstacle", 0)
	w.must(&NoteObstacle{Ref: l.Ref, Fence: l.Fence, Obstacle: busyModel})
	w.end(l, task.Outcome{End: task.EndDrained, RunMillis: task.Second})
	w.lease("jobstacle", 0)
}

func TestJobWarnsUntilItsFilesAreSaved(t *testing.T) {
	l := checkpointedJob(t, []string{"*"})
	expect := func(want ...WarningKind) {
		t.Helper()
		got := task.Map(l.s.Jobs.Get("j1").Warnings, func(w Warning) WarningKind { return w.Kind })
		if !slices.Equal(got, want) {
			t.Errorf("the warnings are %v instead of %v", got, want)
		}
	}
	again := func(fence task.Fence) task.Fence {
		l.ok(0, ended("j1", fence, task.Outcome{End: task.EndDrained, RunMillis: task.Second}))
		return l.one("j1", 0, 0)
	}
	fence := l.one("j1", 0, 0)
	expect()
	fence = again(fence)
	expect(WarnNothingSaved)
	if level := l.s.NeededLevel(); level != task.AutoSaving.Level {
		t.Errorf("the warning needs level %d", level)
	}
	l.ok(0, &NoteObstacle{Ref: task.ShardRef{Job: "j1"}, Fence: fence, Obstacle: busyModel})
	expect(WarnNothingSaved, WarnHalfWritten)
	l.ok(0, checkpointWith(0, fence, 1, file("model", "1")))
	again(fence)
	expect()
}
