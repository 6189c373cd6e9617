package jobs

import "testing"

func TestPlainWordsLeaveNamesAndUsersTextAlone(t *testing.T) {
	for sentence, want := range map[string]string{
		"dead: exit 1: lost the shard":                       "failed: exit 1: lost the shard",
		"failed: 2 of 9 shards of main, my 2 shards with it": "failed: 2 of 9 tasks of main, my 2 shards with it",
		"failed: the shard one.txt with exit 1":              "failed: the shard one.txt with exit 1",
		"1 dead shard":                                       "1 failed task",
		"has failed this shard before, so the shard waits":   "has failed this task before, so the task waits",
		"Stage align repeats 3 finished shards.":             "Stage align repeats 3 finished tasks.",
		"has no shards.from, and no shard_key":               "has no shards.from, and no shard_key",
	} {
		if got := inPlainWords(sentence); got != want {
			t.Errorf("%q becomes %q, want %q", sentence, got, want)
		}
	}
}
