package fsm

import (
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func emptyFolder(name string) task.File {
	f := task.FolderEntry(name, 0o755)
	f.Sum = task.EmptySum
	return f
}

func TestAnEmptyFolderIsNoItem(t *testing.T) {
	l := filmJob(t)
	l.leave(0, 0, file("parts/a", "1"), emptyFolder("parts/tmp"))
	l.leave(0, 1, file("parts/b", "2"), emptyFolder("parts/tmp"))
	if got, want := l.s.Jobs.Get("j1").Items(1), []string{"parts/a", "parts/b"}; !slices.Equal(got, want) {
		t.Errorf("the items are %q, want %q", got, want)
	}
}

func TestALaterStageGetsEmptyFoldersThatAnotherStageMayFill(t *testing.T) {
	l := reportJob(t)
	l.pass(0, 0, nil, file("x/a", "1"), emptyFolder("x/cache"), emptyFolder("x/refs"))
	l.pass(1, 0, nil, file("x/cache/b", "2"))
	j := l.s.Jobs.Get("j1")
	got := task.Map(j.FilesFrom(2), func(f StageFile) string { return f.Name })
	if want := []string{"x/a", "x/cache", "x/cache/b", "x/refs"}; !slices.Equal(got, want) || j.Stages[2].State != task.StageOpen {
		t.Errorf("the last stage is %s and gets %q, want it open with %q", j.Stages[2].State, got, want)
	}
}

func TestEmptyFoldersHaveALimitOfTheirOwn(t *testing.T) {
	tier.Slow(t)
	const tasks, each = 10, task.MaxFiles / 10
	l, a := newLedger(t), newest("a")
	a.Info.Slots = tasks + 1
	l.ok(0, a, submit("j1", batchStage(tasks+1, 0)))
	for k := range tasks {
		var entries []task.File
		for i := range each {
			entries = append(entries, file(itoa(k)+"/file"+itoa(i), "1"), emptyFolder(itoa(k)+"/folder"+itoa(i)))
		}
		l.ok(0, results(0, k, l.one("j1", 0, k), true, entries...))
	}
	last := l.one("j1", 0, tasks)
	l.refused("too_large", results(0, tasks, last, true, emptyFolder("another")))
	l.ok(0, results(0, tasks, last, true, emptyFolder("0/folder0"))) // tasks may share a folder
}
