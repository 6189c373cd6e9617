package fsm

import (
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest"
)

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

func TestDeliveredResultIsSpareUnlessSomethingElseNeedsIt(t *testing.T) {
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
