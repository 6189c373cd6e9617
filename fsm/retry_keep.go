package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file implements RetryJob.KeepFinished. The retry sets the shards of a shards.from stage aside. When the stage has its new list of items,
// the shards whose items are unchanged are restored, and need not run again.

// Obstacle is why a stage runs again completely, even with KeepFinished.
type Obstacle uint8

// The values of Obstacle.
const (
	NoObstacle    Obstacle = iota
	HasOwnShards           // the stage has no shards.from
	IsSelected             // the retry asks for all of the stage
	IsCleanup              // the stage is a cleanup, which must follow the retried work
	IsPreparation          // a cleanup undoes the stage
	TakesNewFiles          // each of its shards gets all results of a stage that runs again
)

// obstacle returns why a stage cannot keep its finished shards in a retry, or NoObstacle. spec is the job's spec after the retry.
func (c *RetryJob) obstacle(j *Job, spec *Spec, plan []retryExtent, stage int) Obstacle {
	st := &spec.Stages[stage]
	undoesIt := func(other task.StageSpec) bool { return slices.Contains(other.Undoes, st.Name) }
	runsAgain := func(name string) bool { return plan[spec.Stage(name)] != retryNothing }
	selectsStage := c.Stage == "" || c.Stage == st.Name
	switch {
	case st.ShardsFrom == "":
		return HasOwnShards
	case c.All && len(c.Shards) == 0 && selectsStage:
		return IsSelected
	case j.IsCleanup(stage):
		return IsCleanup
	case slices.ContainsFunc(spec.Stages, undoesIt):
		return IsPreparation
	case slices.ContainsFunc(slices.Concat(st.FileStages(), j.Spec.Stages[stage].FileStages()), runsAgain):
		return TakesNewFiles
	}
	return NoObstacle
}

// discardsShards reports whether a retry discards all shards of a stage, unless KeepFinished spares them.
func discardsShards(st *Stage, extent retryExtent) bool {
	return extent == retryStage || extent == retryShards && len(st.Kept) > 0
}

// keepPlan is what a retry needs to know about a stage whose finished shards it keeps.
type keepPlan struct {
	inputs []string // the itemFingerprints of the stage, taken before the retry discards results of the earlier stage
}

// planKeeping returns a keepPlan for each stage whose shards the retry keeps, and nil for the other stages. It returns an error if the ledger has
// no room for the fingerprints.
func (c *RetryJob) planKeeping(s *State, j *Job, spec *Spec, plan []retryExtent) ([]*keepPlan, *task.Problem) {
	keepings := make([]*keepPlan, len(j.Stages))
	var checksums int64 // the bytes that the fingerprints add to the items
	for i := range j.Stages {
		st := &j.Stages[i]
		if !c.KeepFinished || !discardsShards(st, plan[i]) || c.obstacle(j, spec, plan, i) != NoObstacle {
			continue
		}
		keepings[i] = &keepPlan{j.itemFingerprints(i, st.Items)}
		for k, input := range keepings[i].inputs {
			checksums += int64(len(input) - len(st.Items[k]))
		}
	}
	return keepings, s.checkSpace(checksums)
}

// keepShards sets the shards of a stage aside until the stage has its new list. It first resets the shards that are selected or have not
// succeeded, so that those run again. inputs are the itemFingerprints from before the retry.
func (c *RetryJob) keepShards(e stageEdit, inputs []string, chosen []int) {
	if len(e.st.Kept) > 0 { // an earlier retry has set them aside
		if c.FromStart {
			e.dropKeptCheckpoints()
		}
		return
	}
	for k := range e.st.Len() {
		_, isChosen := slices.BinarySearch(chosen, k)
		if isChosen || e.st.At(k).State != task.ShardSucceeded {
			e.resetShard(k, c.FromStart)
		}
	}
	e.setAside(inputs)
}

// Setting shards aside and restoring them.
//
// In between, the stage has no shards, so nobody fetches or reads a result whose item may still change.

// KeptShard is a shard that a retry has set aside until its stage has a new list of items. It has succeeded or is pending.
type KeptShard struct {
	Number int      // the shard's number before the retry
	Inputs []string // the fingerprint of each of its items; see itemFingerprints
	Shard  Shard
}

// itemFingerprints returns, for each item, a string that changes if the item does: its text, preceded by its checksum if the item is a result
// file of the earlier stage.
func (j *Job) itemFingerprints(stage int, items []string) []string {
	from := j.Spec.Stage(j.Spec.Stages[stage].ItemsFrom())
	if from < 0 {
		return items
	}
	results := j.Stages[from].Results()
	return task.Map(items, func(name string) string {
		f, _ := FindFile(results, name)
		return string(f.Sum) + name
	})
}

// setAside moves all shards of the stage into Stage.Kept, which leaves the stage without shards. inputs are the itemFingerprints from before the
// retry.
func (e stageEdit) setAside(inputs []string) {
	kept := make([]KeptShard, 0, e.st.Len())
	for _, k := range e.j.InOrder(e.i) {
		r := e.j.positionsOf(e.i, k)
		e.shard(k).dropComingFiles() // their machine knows the shard only by its old number
		kept = append(kept, KeptShard{Number: k, Inputs: inputs[r.Start:r.End], Shard: *e.st.At(k)})
	}
	e.dropShards()
	e.setKept(kept)
}

// setKept replaces the stage's kept shards, and updates the memory accounting.
func (e stageEdit) setKept(kept []KeptShard) {
	e.addWeight(keptWeight(kept) - keptWeight(e.st.Kept))
	e.st.Kept = kept
}

// keptWeight returns the approximate bytes that the kept shards use.
func keptWeight(kept []KeptShard) (n int64) {
	for i := range kept {
		n += shardSize
		if x := kept[i].Shard.Extra; x != nil {
			n += extraSize + x.weight()
		}
		for _, input := range kept[i].Inputs {
			n += int64(len(input)) + itemSize
		}
	}
	return n
}

// dropKeptCheckpoints makes the kept shards that have not succeeded start from the beginning.
func (e stageEdit) dropKeptCheckpoints() {
	e.setKept(task.Map(e.st.Kept, func(kept KeptShard) KeptShard {
		if sh := &kept.Shard; sh.State == task.ShardPending && sh.Extra != nil {
			sh.Extra = new(*sh.Extra)
			sh.Extra.clearProgress()
		}
		return kept
	}))
}

// listPart is the part of a stage's new list that one shard covers.
type listPart struct {
	items  task.ShardRange
	kept   *KeptShard // nil for a new shard
	number int        // the number of the shard in the new stage
}

// partitionList divides a stage's new list of items into shards. Unchanged items go to their kept shards, and the rest to new shards of the
// stage's batch size. The parts are numbered, and are in the order of the list.
func (j *Job) partitionList(stage int, items []string) (parts []listPart) {
	size, next := int64(max(j.Spec.Stages[stage].Size, 1)), int64(0)
	addNewUpTo := func(end int64) {
		for ; next < end; next += size {
			parts = append(parts, listPart{items: task.ShardRange{Start: next, End: min(next+size, end)}})
		}
	}
	for _, part := range findUnchanged(j.Stages[stage].Kept, j.itemFingerprints(stage, items)) {
		addNewUpTo(part.items.Start)
		parts = append(parts, part)
		next = part.items.End
	}
	addNewUpTo(int64(len(items)))
	numberParts(parts)
	return parts
}

// maxMatchCandidates limits how many kept batches with the same first item are compared at one position, so that applying an entry stays fast.
// The others run again. It changes what Apply does, so it is fixed.
const maxMatchCandidates = 16

// findUnchanged matches kept shards greedily against inputs, the fingerprints of the new list, and returns a part for each match, in list order.
// The items of a batch must still be consecutive, or the outputs of the stage could not be in the order of its list.
func findUnchanged(kept []KeptShard, inputs []string) (parts []listPart) {
	byFirstInput := map[string][]*KeptShard{}
	for i := range kept {
		first := kept[i].Inputs[0]
		byFirstInput[first] = append(byFirstInput[first], &kept[i])
	}
	found := map[int]bool{}
	for at := 0; at < len(inputs); {
		rest, candidates := inputs[at:], byFirstInput[inputs[at]]
		beginsRest := func(c *KeptShard) bool { return slices.Equal(c.Inputs, rest[:min(len(c.Inputs), len(rest))]) }
		i := slices.IndexFunc(candidates[:min(len(candidates), maxMatchCandidates)], beginsRest)
		if i < 0 {
			at++
			continue
		}
		match := candidates[i]
		copy(candidates[1:], candidates[:i])
		byFirstInput[inputs[at]] = candidates[1:]
		found[match.Number] = true
		parts = append(parts, listPart{items: task.ShardRange{Start: int64(at), End: int64(at + len(match.Inputs))}, kept: match})
		at += len(match.Inputs)
	}
	// Readers find the output of a batch's finished items through the shard that had the batch.
	return slices.DeleteFunc(parts, func(part listPart) bool {
		holder := part.kept.Shard.DoneIn()
		return holder != nil && !found[*holder]
	})
}

// numberParts assigns a shard number to each part. A kept shard gets its old number, because its results may be named after it. New shards take
// the free numbers, and so does a kept shard if the stage has become too short for its number.
func numberParts(parts []listPart) {
	keepsNumber := func(part listPart) bool { return part.kept != nil && part.kept.Number < len(parts) }
	taken := make([]bool, len(parts))
	for i, part := range parts {
		if keepsNumber(part) {
			parts[i].number = part.kept.Number
			taken[part.kept.Number] = true
		}
	}
	free := 0
	for i, part := range parts {
		if keepsNumber(part) {
			continue
		}
		for taken[free] {
			free++
		}
		parts[i].number = free
		free++
	}
}

// reorderItems permutes the items of a stage without batches so that shard k has Items[k], and records their original list positions in Places.
func (st *Stage) reorderItems(parts []listPart) {
	list := st.Items
	exemptions := slices.Clone(st.Exemptions)
	st.Items, st.Places = make([]string, len(parts)), make([]int32, len(parts))
	for place, part := range parts {
		st.Items[part.number] = list[place]
		st.Places[part.number] = int32(place)
		if exemptions != nil {
			st.Exemptions[part.number] = exemptions[place]
		}
	}
	if slices.IsSorted(st.Places) {
		st.Places = nil
	}
}

// restoreKept copies the kept shards of parts over the stage's new pending shards, and gives each batch its range. Kept shards without a part are
// discarded.
func (e stageEdit) restoreKept(parts []listPart) {
	numbers := map[int]int{} // from old shard number to new
	for _, part := range parts {
		if part.kept != nil {
			numbers[part.kept.Number] = part.number
		}
	}
	for _, part := range parts {
		shard := e.shard(part.number)
		if part.kept != nil {
			shard.restore(part.kept.Shard, numbers)
		}
		if r, isBatch := e.j.RangeOf(e.i, part.number); isBatch && r != part.items {
			shard.updateExtra(func(x *Extra) { x.Range = new(part.items) })
		}
	}
	e.setKept(nil)
}

// restore overwrites a new shard with a kept one, and records its deduplication key again if it had succeeded. numbers maps old shard numbers to
// new ones.
func (e shardEdit) restore(kept Shard, numbers map[int]int) {
	e.addToCounts(-1)
	*e.sh = kept
	e.sh.Extra = nil
	if kept.Extra != nil {
		e.updateExtra(func(x *Extra) {
			*x = *kept.Extra
			x.Range = nil
			if x.DoneIn != nil {
				x.DoneIn = new(numbers[*x.DoneIn])
			}
		})
	}
	e.addToCounts(1)
	e.st.Asked = e.st.Asked || kept.DoneIn() != nil
	key := e.j.ShardKey(e.i, e.k)
	hasRun := kept.State == task.ShardSucceeded && kept.Skipped() == ""
	if key != "" && hasRun && e.s.Keys.find(key, e.s.Uptime) == "" {
		e.s.Keys.add(key, e.j.ID, e.s.Uptime, e.j.Spec.KeyWindow)
	}
}
