package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file sets the shards of a shards.from stage aside during a retry, and gives them back when the stage has its new list. In between the
// stage has no shards, so nobody fetches or reads a result whose item may still change.

// KeptShard is a shard that waits for the new list of its stage. It has succeeded or is pending.
type KeptShard struct {
	Number int
	Inputs []string // one for each of its items; see inputsOf
	Shard  Shard
}

// inputsOf returns what must stay the same of each item of a stage: its text, and its checksum if it is a result of the earlier stage.
func (j *Job) inputsOf(stage int, items []string) []string {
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

// setAside turns the stage's shards into kept shards. inputs are those of its items before the retry.
func (e stageEdit) setAside(inputs []string) {
	kept := make([]KeptShard, 0, e.st.Len())
	for _, k := range e.j.InOrder(e.i) {
		r, isBatch := e.j.RangeOf(e.i, k)
		if !isBatch {
			r = task.ShardRange{Start: int64(k), End: int64(k) + 1}
		}
		e.shard(k).dropComing() // their machine knows the shard only by its old number
		kept = append(kept, KeptShard{Number: k, Inputs: inputs[r.Start:r.End], Shard: *e.st.At(k)})
	}
	e.dropShards()
	e.setKept(kept)
}

func (e stageEdit) setKept(kept []KeptShard) {
	e.addWeight(keptWeight(kept) - keptWeight(e.st.Kept))
	e.st.Kept = kept
}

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
			sh.Extra.startOver()
		}
		return kept
	}))
}

// listPart is the part of a stage's new list that one shard covers.
type listPart struct {
	items  task.ShardRange
	kept   *KeptShard // nil for a new shard
	number int
}

// layOut divides a stage's new list among its kept shards and new ones. The parts are in the order of the list.
func (j *Job) layOut(stage int, items []string) (parts []listPart) {
	size, next := int64(max(j.Spec.Stages[stage].Size, 1)), int64(0)
	addNewUpTo := func(end int64) {
		for ; next < end; next += size {
			parts = append(parts, listPart{items: task.ShardRange{Start: next, End: min(next+size, end)}})
		}
	}
	for _, part := range findUnchanged(j.Stages[stage].Kept, j.inputsOf(stage, items)) {
		addNewUpTo(part.items.Start)
		parts = append(parts, part)
		next = part.items.End
	}
	addNewUpTo(int64(len(items)))
	numberParts(parts)
	return parts
}

// maxLookalikes limits how many kept batches with the same first item are compared at one position, so that applying an entry stays fast.
// The others run again. It changes what Apply does, so it is fixed.
const maxLookalikes = 16

// findUnchanged returns the kept shards whose inputs the new list has. Those of a batch must still follow each other, or the outputs of the
// stage could not be in the order of its list.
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
		i := slices.IndexFunc(candidates[:min(len(candidates), maxLookalikes)], beginsRest)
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

// numberParts gives each kept shard its old number, because its results may be named after it. New shards take the free numbers, and so
// does a kept shard if the stage has become too short for its number.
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

// arrange puts the items of a stage without batches in the order of its shards, and records their places in the list.
func (st *Stage) arrange(parts []listPart) {
	list := st.Items
	excuses := slices.Clone(st.Excuses)
	st.Items, st.Places = make([]string, len(parts)), make([]int32, len(parts))
	for place, part := range parts {
		st.Items[part.number] = list[place]
		st.Places[part.number] = int32(place)
		if excuses != nil {
			st.Excuses[part.number] = excuses[place]
		}
	}
	if slices.IsSorted(st.Places) {
		st.Places = nil
	}
}

// takeBack fills the stage's new, pending shards with the kept ones, and forgets the kept shards that have no part.
func (e stageEdit) takeBack(parts []listPart) {
	numbers := map[int]int{} // the new ones by the old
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
			shard.change(func(x *Extra) { x.Range = new(part.items) })
		}
	}
	e.setKept(nil)
}

// restore replaces a new shard by a kept one.
func (e shardEdit) restore(kept Shard, numbers map[int]int) {
	e.count(-1)
	*e.sh = kept
	e.sh.Extra = nil
	if kept.Extra != nil {
		e.change(func(x *Extra) {
			*x = *kept.Extra
			x.Range = nil
			if x.DoneIn != nil {
				x.DoneIn = new(numbers[*x.DoneIn])
			}
		})
	}
	e.count(1)
	e.st.Asked = e.st.Asked || kept.DoneIn() != nil
	key := e.j.ShardKey(e.i, e.k)
	hasRun := kept.State == task.ShardSucceeded && kept.Skipped() == ""
	if key != "" && hasRun && e.s.Keys.find(key, e.s.Uptime) == "" {
		e.s.Keys.add(key, e.j.ID, e.s.Uptime, e.j.Spec.KeyWindow)
	}
}

// storesKept reports whether the job has something that needs task.KeepFinished.
func (j *Job) storesKept() bool {
	return slices.ContainsFunc(j.Stages, func(st Stage) bool { return len(st.Kept)+len(st.Places) > 0 })
}
