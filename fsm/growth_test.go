package fsm

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// shardWork lists what a shard may send. None of it may cost more in a stage with many shards.
var shardWork = map[string]func(*Lease) Command{
	"result": func(l *Lease) Command {
		return results(0, l.Ref.Shard, l.Fence, true, file(itoa(l.Ref.Shard), "1"))
	},
	"same-result": func(l *Lease) Command { return results(0, l.Ref.Shard, l.Fence, true, file("same", "1")) },
	"failed-file": func(l *Lease) Command { return failedFiles(l.Ref.Shard, l.Fence, file("log", "1")) },
	"fail-fast":   func(l *Lease) Command { return exitOf(l, task.DataError) },
	"key": func(l *Lease) Command {
		return &PutState{Ref: l.Ref, Fence: l.Fence, Key: itoa(l.Ref.Shard % maxStateKeys)}
	},
	"unmet": func(l *Lease) Command {
		c := exitOf(l, 0)
		c.Ended[0].Outcome.End = task.EndUnmet
		return c
	},
}

// runShards lets the first n shards of a stage do some work and then succeed, and returns the time of the fastest.
func runShards(t testing.TB, shards, n int, work func(*Lease) Command) time.Duration {
	s, st := New(), batchStage(shards, 1)
	st.Run, st.Command, st.Success = "", []string{"work", "${LANJOBS_ITEMS}"}, task.Success{Count: 1, FailFast: true}
	spec, _ := json.Marshal(task.Spec{StartWithin: task.Hour, Stages: []task.StageSpec{st}})
	apply := func(c Command) Result {
		r, _ := s.ApplyEntry(s.Index+1, &Entry{Commands: []Command{c}})
		if r[0].Err != nil {
			t.Fatal(r[0].Err)
		}
		return r[0]
	}
	apply(newest("a"))
	apply(&SubmitJob{Job: "j1", RequestID: "r", Spec: spec})
	fastest := time.Hour
	for k := range n {
		start := time.Now()
		l := s.Leases.Get(apply(grant("j1", 0, k)).Fences[0])
		apply(work(l))
		apply(exitOf(l, 0)) // a duplicate if the work has ended the attempt
		fastest = min(fastest, time.Since(start))
	}
	return fastest
}

// A busy machine does not slow down the fastest of many shards, but a scan of the stage makes it a hundred times slower.
func TestACommandOfAShardReadsNoOtherShards(t *testing.T) {
	tier.Slow(t)
	for name, work := range shardWork {
		if small, large := runShards(t, 200, 200, work), runShards(t, 100_000, 200, work); large > 10*max(small, time.Microsecond) {
			t.Errorf("%s: %v in a small stage, %v in a large one", name, small, large)
		}
	}
}

// BenchmarkShardWork measures whole stages. Twice the shards should take twice the time.
func BenchmarkShardWork(b *testing.B) {
	for name, work := range shardWork {
		for _, n := range []int{5000, 10_000, 20_000} {
			b.Run(fmt.Sprint(name, "/", n), func(b *testing.B) {
				for b.Loop() {
					runShards(b, n, n, work)
				}
			})
		}
	}
}

// BenchmarkResultsOfABatch measures one shard whose items leave as many results as it may have.
func BenchmarkResultsOfABatch(b *testing.B) {
	for b.Loop() {
		s := New()
		r, _ := s.ApplyEntry(1, &Entry{Commands: []Command{newest("a"), submit("j1", batchStage(task.MaxResults, task.MaxResults)), grant("j1", 0, 0)}})
		for at := range int64(task.MaxResults) {
			if r, _ := s.ApplyEntry(2, &Entry{Commands: []Command{next(0, 0, r[2].Fences[0], at, file(itoa(at), "1"))}}); r[0].Err != nil {
				b.Fatal(r[0].Err)
			}
		}
	}
}
