package why

import (
	"fmt"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/clip"
)

// maxItem is how many characters of an item a sentence has.
const maxItem = 60

// Item returns a shard's item as it can stand in a sentence, or "" if the shard has none.
func Item(j *fsm.Job, stage, shard int) string {
	if item := j.Item(stage, shard); item != "" {
		return task.ShowFile(clip.Middle(item, maxItem))
	}
	return ""
}

// itemsNamed is how many items a reason lists.
const itemsNamed = 3

// itemsOf returns the first items of some shards of a stage, and the number of their unfinished items.
func itemsOf(j *fsm.Job, stage string, shards *task.Numbers) (first []string, count int) {
	i := j.Spec.Stage(stage)
	if shards.Len == 0 || j.Item(i, shards.Ranges()[0].First) == "" {
		return nil, 0
	}
	count = shards.Len
	for _, r := range shards.Ranges() {
		for k := r.First; k <= r.Last && (len(first) < itemsNamed || j.Batched(i)); k++ {
			if len(first) < itemsNamed {
				first = append(first, j.Item(i, k))
			}
			if batch, ok := j.RangeOf(i, k); ok {
				count += int(batch.End-j.CurrentPosition(i, k)) - 1
			}
		}
	}
	return first, count
}

// ShardName returns "broken.mov (main/2)", or "main/2" for a shard without an item.
func ShardName(j *fsm.Job, stage, shard int) string {
	ref := fmt.Sprintf("%s/%d", j.Spec.Stages[stage].Name, shard)
	if item := Item(j, stage, shard); item != "" {
		return item + " (" + ref + ")"
	}
	return ref
}
