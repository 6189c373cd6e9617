package fsm

import (
	"slices"
	"testing"

	"lanjobs/task"
)

// writingJob submits job j1, whose one stage keeps what it writes.
func writingJob(t *testing.T, shards int) *ledger {
	st := stage("train", shards)
	st.KeepsWritten = true
	l := newLedger(t)
	a := node("a", 1)
	a.Info.Level = Level
	l.ok(0, a, submit("j1", st))
	return l
}

func written(shard int, fence task.Fence, files ...task.File) *PutResults {
	return &PutResults{Ref: task.ShardRef{Job: "j1", Shard: shard}, Fence: fence, Files: files, Written: true}
}

func fileNames(files []task.File) []string {
	return task.Map(files, func(f task.File) string { return f.Name })
}

func (l *ledger) wantWritten(shard int, want ...string) {
	l.t.Helper()
	got := fileNames(reread(l.t, l.s).Jobs.Get("j1").Shard(0, shard).Written().files())
	if !slices.Equal(got, want) {
		l.t.Fatalf("shard %d keeps %q, want %q", shard, got, want)
	}
}

func TestWrittenFilesOutliveASuccessAndBlockNothing(t *testing.T) {
	l := writingJob(t, 1)
	fence, model := l.one("j1", 0, 0), file("model", "1")
	l.ok(0, written(0, fence, model), exit("j1", 0, 0, fence, 0))
	l.refused("stale_token", written(0, fence, file("late", "2")))
	l.wantWritten(0, "model")
	l.needs("1")
	l.s.EachUse(func(sum task.Sum, use FileUse, _ task.JobID) {
		if sum == model.Sum && use != UseDelivered {
			t.Errorf("the file has the use %d, so a full disk could not delete it", use)
		}
	})
	j := l.s.Jobs.Get("j1")
	if why := l.s.WhyKeep(j, l.s.Uptime); why != "" || j.hasUnfetchedResults() || len(l.s.Orphans([]task.Sum{model.Sum})) > 0 {
		t.Errorf("the job is kept for %q, waits for a get, or its file is an orphan", why)
	}
	l.ok(0, &RemoveJob{Job: "j1"})
	if gone := l.s.RemovedFiles(0); len(gone) != 1 || gone[0].Sum != model.Sum {
		t.Errorf("the removal deletes %v, want the model", gone)
	}
}

func TestOnlyASuccessDropsTheWrittenFilesOfAnEarlierAttempt(t *testing.T) {
	l := writingJob(t, 1)
	fail := func(files ...task.File) {
		fence := l.one("j1", 0, 0)
		l.ok(0, written(0, fence, files...), exit("j1", 0, 0, fence, task.DataError), &RetryJob{Job: "j1"})
	}
	fail(file("first", "1"))
	fail()
	l.wantWritten(0, "first")
	fail(file("half", "2"))
	l.wantWritten(0, "half")
	if failed := l.shard("j1", 0, 0).FailedFiles(); len(failed) > 0 {
		t.Errorf("viewers could read %v as files of a failure", failed)
	}
	l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), 0))
	l.wantWritten(0)
}

func TestAStageTakesOneLargeModelButNotAllScratch(t *testing.T) {
	l := writingJob(t, 2)
	large := file("model", "1")
	large.Size = 3 * task.MaxWrittenBytes
	first := l.one("j1", 0, 0)
	l.ok(0, written(0, first), written(0, first, large), written(0, first, large), exit("j1", 0, 0, first, 0))
	second := l.one("j1", 0, 1)
	l.refused("too_large", written(1, second))
	l.refused("too_large", written(1, second, file("scratch", "2")))
	l.ok(0, exit("j1", 0, 1, second, 0))
	if j := l.s.Jobs.Get("j1"); j.State != task.JobSucceeded || j.WrittenAmount() != (WrittenAmount{1, large.Size}) {
		t.Errorf("the job is %s and keeps %+v, want a success with the model", j.State, j.WrittenAmount())
	}
}

func TestAStoredStageTakesNoWrittenFiles(t *testing.T) {
	l := filmJob(t)
	l.refused("invalid", written(0, l.one("j1", 0, 0), file("model", "1")))
}

func TestALaterAttemptOfABatchTakesOnlyThePathsThatItNeeds(t *testing.T) {
	earlier := []task.File{file("a", "1"), file("b", "1"), file("c/x", "1"), file("d", "1")}
	all := addWritten(earlier, []task.File{file("b/x", "2"), file("c", "2"), file("d", "2")})
	if want := []string{"a", "b/x", "c", "d"}; !slices.Equal(fileNames(all), want) || all[3].Sum == earlier[3].Sum {
		t.Errorf("got %v, want %q with the later d", all, want)
	}
}
