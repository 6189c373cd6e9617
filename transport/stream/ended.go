package stream

import "lanjobs/task"

// HasEnded reports whether a shard in this state, as the API names it, neither runs nor waits.
func HasEnded(state string) bool {
	switch state {
	case task.ShardSucceeded.String(), task.ShardFailed.String(), task.ShardCancelled.String(), task.StageSkipped.String():
		return true
	}
	return false
}
