package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// listJob is job j1, whose stage "work" has a shard for each line that the stage "list" puts out.
type listJob struct{ *ledger }

func listStages(size int) []task.StageSpec {
	work := from("work", "list.items", "list")
	work.Size, work.Results, work.Retry.Attempts = size, []string{"*"}, 1
	return []task.StageSpec{stage("list", 1), work}
}

func newListJob(t *testing.T, items string, stages ...task.StageSpec) listJob {
	l := listJob{newLedger(t)}
	l.ok(0, nodeAt("a", 1, Level), submit("j1", stages...))
	l.list(items)
	return l
}

func (l listJob) job() *Job { return l.s.Jobs.Get("j1") }

func (l listJob) list(items string) {
	l.finish("j1", 0, 0, task.KV{Name: "items", Value: strings.ReplaceAll(items, " ", "\n")})
}

// work finishes all shards of the second stage.
func (l listJob) work() {
	for l.job().Grantable(1) > 0 {
		k := l.job().NextReady(1, 0)
		fence := l.one("j1", 1, k)
		r, _ := l.job().RangeOf(1, k)
		for at := r.Start; at < r.End; at++ {
			l.ok(0, next(1, k, fence, at))
		}
		l.ok(0, results(1, k, fence, true, file(l.job().Item(1, k), "1")), exit("j1", 1, k, fence, 0))
	}
}

func listAgain() *RetryJob { return &RetryJob{Job: "j1", Stage: "list", All: true, KeepFinished: true} }

// describe returns the number and the items of each shard of the second stage, in order. A star marks those that have succeeded.
func (l listJob) describe() string {
	j := l.job()
	return strings.Join(task.Map(j.InOrder(1), func(k int) string {
		text := itoa(k) + ":" + strings.Join(itemsOf(j, 1, k), "")
		if j.Shard(1, k).State == task.ShardSucceeded {
			text += "*"
		}
		return text
	}), " ")
}

func itemsOf(j *Job, stage, shard int) []string {
	if r, isBatch := j.RangeOf(stage, shard); isBatch {
		return j.Items(stage)[r.Start:r.End]
	}
	return []string{j.Item(stage, shard)}
}

func TestKeptShardsFindTheirItemsInTheNewList(t *testing.T) {
	for _, c := range []struct {
		size          int
		was, is, want string
	}{
		{0, "a b c", "a b c", "0:a* 1:b* 2:c*"},
		{0, "a c", "a b c", "0:a* 2:b 1:c*"},
		{0, "a b c", "c b a", "2:c* 1:b* 0:a*"},
		{0, "a b c", "d a c", "1:d 0:a* 2:c*"},
		{0, "a b c", "b c", "1:b* 0:c*"},
		{0, "a a b", "a b a a", "0:a* 2:b* 1:a* 3:a"},
		{0, "a b", "", ""},
		{1, "a c", "a b c", "0:a* 2:b 1:c*"},
		{2, "b c d e", "a b c d e", "2:a 0:bc* 1:de*"},
		{2, "a c d e", "a b c d e", "0:ab 2:c 1:de*"},
		{2, "a b c d e", "a c d e", "0:a 1:cd* 2:e*"},
		{2, "a b a c", "a d a c", "0:ad 1:ac*"},
	} {
		t.Run(fmt.Sprint(c.size, "/", c.was, "/", c.is), func(t *testing.T) {
			l := newListJob(t, c.was, listStages(c.size)...)
			l.work()
			l.ok(0, listAgain())
			l.s = reread(t, l.s)
			l.list(c.is)
			l.s = reread(t, l.s)
			if got := l.describe(); got != c.want {
				t.Errorf("the shards are %q, want %q", got, c.want)
			}
			for _, f := range l.job().Stages[1].Results() {
				if !strings.Contains(c.is, f.Name) {
					t.Errorf("the result %s has outlived its item", f.Name)
				}
			}
			l.work()
			if state := l.job().State; state != task.JobSucceeded {
				t.Errorf("the job is %s", state)
			}
		})
	}
}

func TestAFileWithNewContentIsANewItem(t *testing.T) {
	l := listJob{filmJob(t)}
	l.leave(0, 0, file("a", "1"))
	l.leave(0, 1, file("b", "2"), file("c", "3"))
	for k, digit := range []string{"4", "5", "6"} {
		l.leave(1, k, file("out"+digit, digit))
	}
	l.ok(0, &RetryJob{Job: "j1", Stage: "split", Shards: []task.Range{{First: 1, Last: 1}}, KeepFinished: true})
	var needed []task.Sum
	l.s.EachNeeded(func(sum task.Sum) { needed = append(needed, sum) })
	if !slices.Contains(needed, file("", "5").Sum) {
		t.Error("machines may delete the result of a kept shard")
	}
	l.leave(0, 1, file("b", "2"), file("c", "7"))
	if got := l.describe(); got != "0:a* 1:b* 2:c" {
		t.Errorf("the shards are %q", got)
	}
}

func TestKeptShardsOutlastACancelButNotAPlainRetry(t *testing.T) {
	for keeps, want := range map[bool]string{true: "0:a* 1:b", false: "0:a 1:b"} {
		l := newListJob(t, "a", listStages(0)...)
		l.work()
		l.ok(0, listAgain(), &CancelJob{Job: "j1"}, &RetryJob{Job: "j1", KeepFinished: keeps})
		l.list("a b")
		if got := l.describe(); got != want {
			t.Errorf("keeps is %v: the shards are %q, want %q", keeps, got, want)
		}
	}
}

func TestKeptShardContinuesFromItsCheckpoint(t *testing.T) {
	for _, fromStart := range []bool{false, true} {
		l := newListJob(t, "b", listStages(0)...)
		fence := l.one("j1", 1, 0)
		l.ok(0, &Checkpoint{Ref: task.ShardRef{Job: "j1", Stage: 1}, Fence: fence, Seq: 1, Data: []byte("half")}, exit("j1", 1, 0, fence, 1))
		c := listAgain()
		c.FromStart = fromStart
		l.ok(0, c)
		l.list("a b")
		if got := l.shard("j1", 1, 0).Checkpoint(); (got == nil) != fromStart {
			t.Errorf("from the start is %v: the checkpoint is %v", fromStart, got)
		}
	}
}

func TestFinishedItemsOfAFailedBatchAreKeptWithTheBatch(t *testing.T) {
	for items, want := range map[string]string{"x a b": "2:x 1:a* 0:b", "a c": "0:ac"} {
		l := newListJob(t, "a b", listStages(2)...)
		fence := l.one("j1", 1, 0)
		l.ok(0, next(1, 0, fence, 0), next(1, 0, fence, 1), exit("j1", 1, 0, fence, 1), listAgain())
		l.list(items)
		if got := l.describe(); got != want {
			t.Errorf("%s: the shards are %q, want %q", items, got, want)
		}
	}
}

func TestKeptShardKeepsItsKey(t *testing.T) {
	stages := listStages(0)
	stages[1].ShardKey = "${LANJOBS_ITEM}"
	l := newListJob(t, "a b", stages...)
	l.work()
	l.ok(0, listAgain())
	l.list("a")
	if a, b := l.s.Keys.find("a", l.s.Uptime), l.s.Keys.find("b", l.s.Uptime); a != "j1" || b != "" {
		t.Errorf("the key of the kept item belongs to %q, and that of the lost one to %q", a, b)
	}
}

func TestSomeStagesKeepNoShard(t *testing.T) {
	for want, change := range map[Obstacle]func([]task.StageSpec){
		IsCleanup:     func(stages []task.StageSpec) { stages[1].When = task.WhenAlways },
		IsPreparation: func(stages []task.StageSpec) { stages[2].Undoes = []string{"work"} },
		TakesNewFiles: func(stages []task.StageSpec) { stages[1].FilesFrom = "list" },
	} {
		stages := append(listStages(0), stage("undo", 1, "work"))
		stages[2].When = task.WhenAlways
		change(stages)
		l := newListJob(t, "a", stages...)
		l.work()
		l.finish("j1", 2, 0)
		repeats := l.plan(listAgain()).Repeats()
		l.ok(0, listAgain())
		l.list("a")
		if got := l.describe(); got != "0:a" || repeats[0].Obstacle != want {
			t.Errorf("obstacle %d: the shards are %q after the preview %+v", want, got, repeats)
		}
	}
}

func TestRetryOfAWholeJobCannotKeepShards(t *testing.T) {
	l := newListJob(t, "a", listStages(0)...)
	l.work()
	l.refused("invalid", &RetryJob{Job: "j1", All: true, KeepFinished: true})
}

// kept adds a job whose shards are not in the order of their items, and a job that has set its shards aside.
func (w laterWork) kept() {
	list := func(job, items string) {
		l := w.lease(job, 0)
		w.must(&PutOutput{Ref: l.Ref, Fence: l.Fence, Output: task.KV{Name: "items", Value: items}})
		w.end(l, task.Outcome{End: task.EndExited})
	}
	for _, job := range []string{"jplaces", "jkept"} {
		w.must(submit(job, listStages(0)...))
		list(job, "b\nc")
		l := w.leaseIn(job, 1, 1)
		report := exit(job, 1, 1, l.Fence, 0)
		report.Node = l.Node
		w.must(&PutResults{Ref: l.Ref, Fence: l.Fence, Files: []task.File{file("c", "1")}, Final: true}, report, &CancelJob{Job: task.JobID(job)})
		w.must(&RetryJob{Job: task.JobID(job), Stage: "list", All: true, KeepFinished: true})
	}
	list("jplaces", "a\nb\nc")
}
