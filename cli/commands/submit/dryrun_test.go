package submit

import (
	"testing"

	"lanjobs/task"
)

func TestShardCount(t *testing.T) {
	for want, stages := range map[string][]task.StageSpec{
		"1 task":   {{Shards: 1}},
		"12 tasks": {{Shards: 2}, {Shards: 10}},
		"tasks are created when the stage starts":             {{Broadcast: true}},
		"3 tasks, plus 1 stage whose tasks are created later": {{Shards: 1}, {ShardsFrom: "a.b"}, {Shards: 2}},
	} {
		if got := shardCount(&task.Spec{Stages: stages}); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
