package fsm

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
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
		l.lead(noRoomWait)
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

func TestNewFactsAboutFilesNeedTheirLevel(t *testing.T) {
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
