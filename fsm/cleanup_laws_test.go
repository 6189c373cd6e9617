package fsm

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// See "needs come first", "cleanup is not dropped", "work is prepared" and "a retry keeps its word" in docs/internals/laws.md.
// cleanup_story_test.go makes the jobs and what happens to them.
func TestCleanupAndRetryKeepTheirLaws(t *testing.T) {
	tier.Slow(t)
	seen := map[string]int{}
	for seed := range int64(300) {
		t.Run(itoa(seed), func(t *testing.T) {
			y := newStory(t, seed, seen)
			for range 200 {
				y.step()
				y.checkCleanupsHaveStarted()
				y.checkLists()
			}
		})
	}
	for _, kind := range []string{"cancels", "deadlines", "replacements", "cleanup timeouts", "lost leases", "elections with kept shards",
		"cleanups after a stop", "work after a new preparation", "repeated shards", "discarded checkpoints", "kept shards", "kept shards with a changed item", "lists in another order"} {
		if seen[kind] < 10 {
			t.Errorf("the stories have only %d %s", seen[kind], kind)
		}
	}
	t.Log(seen)
}

// checkRunsAlone is the law "needs come first", for a stage that has just got a lease.
func (y *story) checkRunsAlone(stage int) {
	for other := range y.stages {
		if y.job().Stages[other].Active() > 0 && (y.needs(stage, other) || y.needs(other, stage)) {
			y.t.Fatalf("stage %d runs beside stage %d, and one needs the other", stage, other)
		}
		needsItsSuccess := y.stages[stage].Strict && y.stages[stage].When == task.WhenSuccess && y.needs(stage, other)
		if needsItsSuccess && y.job().Stages[other].Broken {
			y.t.Fatalf("stage %d runs although stage %d has not succeeded", stage, other)
		}
	}
}

// checkCleanupsHaveStarted is the law "cleanup is not dropped".
func (y *story) checkCleanupsHaveStarted() {
	j := y.job()
	if !j.State.Final() {
		return
	}
	for cleanup, work := range y.owed {
		st := &j.Stages[cleanup]
		if isDue, _ := j.whenMet(cleanup); !isDue || y.isExcused {
			continue
		}
		if st.State == task.StageSkipped || st.State == task.StageCancelled && st.Len() == 0 {
			y.t.Fatalf("the job has ended, and its cleanup %d is %s", cleanup, st.State)
		}
		for k := range st.Len() {
			hasStarted := slices.ContainsFunc(y.started[cleanup][k], func(f task.Fence) bool { return f > work })
			isPartOfBatch := j.Batched(cleanup) && st.At(k).Tries == 0 && k >= y.stages[cleanup].ShardsFor(len(st.Items))
			if !hasStarted && !isPartOfBatch { // a part has started with the batch that it was cut from
				y.t.Fatalf("the job has ended, and shard %d of its cleanup %d has not started", k, cleanup)
			}
		}
		if y.isStopped {
			y.seen["cleanups after a stop"]++
		}
	}
	clear(y.owed)
}

// checkIsPrepared is the law "work is prepared", for a stage that has just got a lease.
func (y *story) checkIsPrepared(stage int) {
	j := y.job()
	for cleanup, undone := range y.undone {
		for _, name := range y.stages[cleanup].Undoes {
			preparation := j.Spec.Stage(name)
			if !y.needs(stage, preparation) || !y.needs(cleanup, stage) {
				continue
			}
			for k := range j.Stages[preparation].Len() {
				if sh := j.Shard(preparation, k); sh.State == task.ShardSucceeded && sh.Fence < undone {
					y.t.Fatalf("stage %d runs while stage %d has undone shard %d of stage %d", stage, cleanup, k, preparation)
				}
			}
			y.seen["work after a new preparation"]++
		}
	}
}

// holdings counts what a stage has that a retry may discard.
type holdings struct{ finished, checkpoints, kept int }

func holdingsOf(st Stage) (h holdings) {
	count := func(sh *Shard, finished *int) {
		if sh.State == task.ShardSucceeded {
			*finished++
		} else if sh.Checkpoint() != nil {
			h.checkpoints++
		}
	}
	for k := range st.Len() {
		count(st.At(k), &h.finished)
	}
	for _, kept := range st.Kept {
		count(&kept.Shard, &h.kept)
	}
	return h
}

// retryAsAnnounced is the law "a retry keeps its word". It reports whether the retry was accepted.
func (y *story) retryAsAnnounced(c *RetryJob) bool {
	var repeats []Repeat
	plan, refusal := c.Plan(y.s, y.job())
	if refusal == nil {
		repeats = plan.Repeats()
	}
	before := task.Map(y.job().Stages, holdingsOf)
	wasAside := task.Map(y.job().Stages, func(st Stage) bool { return len(st.Kept) > 0 })
	finished := y.finishedInputs()
	results, _ := y.do(0, c)
	if results[0].Err != nil {
		return false
	}
	if refusal != nil {
		y.t.Fatalf("the preview has refused a retry that was accepted: %v", refusal)
	}
	announced := map[int]Repeat{}
	for _, r := range repeats {
		announced[r.Stage] = r
		y.seen["repeated shards"] += r.Finished
		y.seen["discarded checkpoints"] += r.Checkpoints
	}
	for i, is := range task.Map(y.job().Stages, holdingsOf) {
		was, r := before[i], announced[i]
		isSelected := c.Stage == "" || c.Stage == y.stages[i].Name // the user has asked for what --all and --from-start discard there
		keepsFinished := is.finished+is.kept == was.finished+was.kept-r.Finished || c.All && isSelected
		keepsCheckpoints := is.checkpoints == was.checkpoints-r.Checkpoints || c.FromStart && isSelected
		hasNewList := c.KeepFinished && wasAside[i] && len(y.job().Stages[i].Kept) == 0 && y.job().Stages[i].State != task.StageWaiting
		isAsAnnounced := keepsFinished && keepsCheckpoints && is.kept >= r.Kept
		if !isAsAnnounced && !hasNewList { // checkLists knows what a new list keeps
			y.t.Fatalf("%+v has turned %+v of stage %d into %+v, but has announced %+v", c, was, i, is, r)
		}
		if r.Kept > 0 && was.finished > 0 {
			y.promised[i] = finished[i]
		} else if r.Finished > 0 || c.All && isSelected {
			delete(y.promised, i)
		}
	}
	return true
}

// finishedInputs counts, for each stage, the shards that have succeeded with each input.
func (y *story) finishedInputs() map[int]map[string]int {
	all := map[int]map[string]int{}
	for i, spec := range y.stages {
		all[i] = map[string]int{}
		for k := 0; spec.ShardsFrom != "" && k < y.job().Stages[i].Len(); k++ {
			if y.job().Shard(i, k).State == task.ShardSucceeded {
				all[i][strings.Join(y.inputs(i, k), " ")]++
			}
		}
	}
	return all
}

// checkLists checks that each shards.from stage has the list and the results of a fresh run, and has kept what a retry has promised.
func (y *story) checkLists() {
	j := y.job()
	for i, spec := range y.stages {
		if spec.ShardsFrom == "" || j.Stages[i].Len() == 0 && j.Stages[i].State != task.StageSucceeded {
			continue
		}
		var items []string
		for _, k := range j.InOrder(i) {
			items = append(items, itemsOf(j, i, k)...)
			sh := j.Shard(i, k)
			isNew := func(input string) bool { return !slices.Contains(y.given[sh.Fence], input) }
			if sh.State == task.ShardSucceeded && slices.ContainsFunc(y.inputs(i, k), isNew) {
				y.t.Fatalf("shard %d of stage %d has succeeded with %v, but now stands for %v", k, i, y.given[sh.Fence], y.inputs(i, k))
			}
		}
		if want := y.freshList(i); !slices.Equal(items, want) {
			y.t.Fatalf("stage %d has the items %v, but a fresh run has %v", i, items, want)
		}
		if y.promised[i] != nil && spec.Size == 0 {
			y.checkPromise(i)
		}
		delete(y.promised, i)
	}
}

// checkPromise checks that a stage which has just got its new list has kept each finished shard whose item is in it.
func (y *story) checkPromise(stage int) {
	st, want := &y.job().Stages[stage], map[string]int{}
	for k := range st.Len() {
		if input := y.inputs(stage, k)[0]; want[input] < y.promised[stage][input] {
			want[input]++
			y.seen["kept shards"]++
		}
	}
	if got := y.finishedInputs()[stage]; !maps.Equal(got, want) {
		y.t.Fatalf("stage %d has kept %v, want %v", stage, got, want)
	}
	y.seen["kept shards with a changed item"] += len(y.promised[stage]) - len(want)
	y.seen["lists in another order"] += min(len(st.Places), 1)
}
