package fsm

import (
	"bytes"
	"fmt"
	"testing"

	"lanjobs/task"
)

func sizedFile(name string, size int64) task.File {
	f := file(name, "1")
	f.Size = size
	return f
}

// filesStage returns a stage whose items are files. With a batch of 0, each shard has one.
func filesStage(batch int, sizes ...int64) task.StageSpec {
	st := batchStage(len(sizes), batch)
	for i, size := range sizes {
		st.ItemFiles = append(st.ItemFiles, sizedFile(st.Items[i], size))
	}
	return st
}

// wantSizes checks the ready shards of a stage of j1, as SHARD:SIZE in the order of their grants, also after a restart.
func (l *ledger) wantSizes(stage int, want string) {
	l.t.Helper()
	for _, s := range []*State{l.s, reread(l.t, l.s)} {
		var got []string
		j := s.Jobs.Get("j1")
		for k, next := j.NextToGrant(stage, 0); k >= 0; k, next = j.NextToGrant(stage, next) {
			got = append(got, fmt.Sprint(k, ":", j.SizeOf(stage, k)))
		}
		if fmt.Sprint(got) != "["+want+"]" {
			l.t.Fatalf("got %v, want %s", got, want)
		}
	}
}

func weightedRange() task.StageSpec {
	st := stage("main", 2)
	st.Range, st.Weights = &task.RangeSpec{Start: 5, End: 20, Size: 10}, []int{100, 7}
	return st
}

func TestSizesAndOrderOfShards(t *testing.T) {
	weighted, table, numbers := filesStage(0, 90_000, 10), stage("main", 3), weightedRange()
	weighted.Weights, numbers.Weights = []int{0, 4}, nil
	table.Columns, table.WeightColumn, table.Items = []string{"cost"}, "cost", []string{"none", "2", " 30"}
	both := filesStage(0, 10, 20, 30)
	both.OwnFiles = task.OwnFiles{Files: []task.File{sizedFile("x", 90_000), sizedFile("y", 5)},
		Patterns: []task.OwnPattern{{Matches: [][]int{{}, {0, 1}}, MatchOf: []int{0, 1, 0}}}}
	for want, st := range map[string]task.StageSpec{
		"1:90025 0:10 2:30": both,
		"0:1 1:1":           stage("main", 2),
		"2:90000 0:1 1:20":  filesStage(0, 0, 20, 90_000),
		"0:30 1:90000":      filesStage(2, 10, 20, 90_000),
		"1:4 0:1":           weighted,
		"2:30 1:2 0:1":      table,
		"0:10 1:5":          numbers,
	} {
		l := newLedger(t)
		l.ok(0, newest("a"), submit("j1", st))
		l.wantSizes(0, want)
	}
}

func TestOwnFilesThatDoNotFitTheirStageAreRefused(t *testing.T) {
	for _, pattern := range []task.OwnPattern{
		{Matches: [][]int{{0}}, MatchOf: []int{0}},
		{Matches: [][]int{{0}}, MatchOf: []int{0, 1}},
		{Matches: [][]int{{1}}, MatchOf: []int{0, 0}},
		{Matches: [][]int{{-1}}, MatchOf: []int{0, 0}},
	} {
		st := stage("main", 2)
		st.OwnFiles = task.OwnFiles{Files: []task.File{sizedFile("x", 1)}, Patterns: []task.OwnPattern{pattern}}
		if checkFiles(&task.Spec{Stages: []task.StageSpec{st}}, 0) == "" {
			t.Errorf("%+v was accepted", pattern)
		}
	}
}

func TestASplitDividesTheWeight(t *testing.T) {
	l, ref := newLedger(t), task.ShardRef{Job: "j1"}
	l.ok(0, newest("a"), submit("j1", weightedRange()))
	fence := l.one("j1", 0, 0)
	l.ok(0, &Cursor{Ref: ref, Fence: fence, Cursor: 6}, &SplitShard{ref, fence}, &Cursor{Ref: ref, Fence: fence, Cursor: 7})
	l.wantSizes(0, "1:7 2:40")
}

func TestSizesFollowTheResultsOfAnEarlierStage(t *testing.T) {
	l, split, join := newLedger(t), stage("split", 1), stage("join", 1, "split")
	split.Results, join.FilesFrom = []string{"*"}, "split"
	wantShared := func(want int64) {
		t.Helper()
		for _, s := range []*State{l.s, reread(t, l.s)} {
			if got := s.Jobs.Get("j1").Stages[2].SharedBytes(); got != want {
				t.Fatalf("%d shared bytes, want %d", got, want)
			}
		}
	}
	join.Files = []task.File{sizedFile("script", 1)}
	l.ok(0, newest("a"), submit("j1", split, from("encode", "split", "split"), join))
	l.leave(0, 0, sizedFile("a", 10), sizedFile("b", 9000))
	l.wantSizes(1, "1:9000 0:10")
	wantShared(9011)
	l.ok(0, &RetryJob{Job: "j1", Stage: "split", Shards: []task.Range{{}}})
	wantShared(0)
	l.leave(0, 0, sizedFile("a", 8000), sizedFile("b", 20))
	l.wantSizes(1, "0:8000 1:20")
	wantShared(8021)
}

func TestUpdateMeasuresTheNewFiles(t *testing.T) {
	l := newLedger(t)
	l.ok(0, newest("a"), submit("j1", filesStage(0, 1, 9000, 10)))
	l.one("j1", 0, 0)
	l.ok(0, updateTo(filesStage(0, 1, 20, 8000)))
	l.wantSizes(0, "2:8000 1:20")
}

func TestSnapshotWithDamagedSizesIsRefused(t *testing.T) {
	sizes := make([]int64, 100)
	for i := range sizes {
		sizes[i] = int64(i) * sizeStep
	}
	for name, c := range map[string]struct {
		spec   task.StageSpec
		damage func(*Stage)
	}{
		"fewer shards than files":  {filesStage(0, sizes...), func(st *Stage) { st.setShards(1) }},
		"a range without a weight": {weightedRange(), func(st *Stage) { st.shards.Write(0).Extra = &Extra{Range: &task.ShardRange{Start: 90, End: 99}} }},
	} {
		l := newLedger(t)
		l.ok(0, newest("a"), submit("j1", c.spec))
		c.damage(&l.s.Jobs.Get("j1").Stages[0])
		var data bytes.Buffer
		if err := l.s.Snapshot().Write(&data); err != nil {
			t.Fatal(err)
		}
		if _, err := Decode(data.Bytes()); err == nil {
			t.Errorf("%s: the snapshot was read", name)
		}
	}
}
