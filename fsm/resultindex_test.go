package fsm

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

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
