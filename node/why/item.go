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

// ShardName returns "broken.mov (main/2)", or "main/2" for a shard without an item.
func ShardName(j *fsm.Job, stage, shard int) string {
	ref := fmt.Sprintf("%s/%d", j.Spec.Stages[stage].Name, shard)
	if item := Item(j, stage, shard); item != "" {
		return item + " (" + ref + ")"
	}
	return ref
}
