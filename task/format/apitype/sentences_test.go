package apitype

import (
	"testing"

	"lanjobs/task"
)

func TestWordsForPeopleLeaveNamesAndUsersTextAlone(t *testing.T) {
	for sentence, want := range map[string]string{
		"dead":                                 "failed",
		"dead: exit 1: lost the shard":         "failed: exit 1: lost the shard",
		"2 of 9 shards of stage a run at once": "2 of 9 tasks of stage a run at once",
		"has failed this shard before, so the shard waits": "has failed this task before, so the task waits",
		"Stage align repeats 3 finished shards.":           "Stage align repeats 3 finished tasks.",
		"has no shards.from, and no shard_key":             "has no shards.from, and no shard_key",

		"was stopped: the shard is wrong":              "was stopped: the shard is wrong",
		"retry in 11s: no program the shard on a":      "retry in 11s: no program the shard on a",
		"runs again after no program the shard on a":   "runs again after no program the shard on a",
		"failed: day 1 shard list with exit 1":         "failed: day 1 shard list with exit 1",
		"failed: 1 of 2 shards of a, day 1 shard list": "failed: 1 of 2 tasks of a, day 1 shard list",
		`the shard lacks "day 1 shard list"`:           `the task lacks "day 1 shard list"`,
	} {
		if got := ForPeople(sentence); got != want {
			t.Errorf("%q becomes %q, want %q", sentence, got, want)
		}
	}
}

func TestReasonOfAShardQuotesItsLastAttemptUnchanged(t *testing.T) {
	const last = "could not start: no program the shard on a"
	for want, shard := range map[string]ShardView{
		"failed": {State: "failed"},
		"failed: " + last + " (2 of 3 attempts used)": {State: "failed", Last: last, Failures: 2, Attempts: 3},
		"b takes the task; " + last:                   {State: "pending", Last: last, Why: "b takes the shard; " + last},
		"a is stopping the task":                      {State: "running", Why: "a is stopping the shard"},
	} {
		if got := shard.WhyForPeople(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCountOfDeadShardsIsFoundAnywhereInANote(t *testing.T) {
	job := JobView{Note: "a is offline; 2 dead shards; b is frozen", Shards: Counts{Failed: 2}}
	for clause, want := range map[string]string{"": "a is offline; b is frozen", "X": "a is offline; X; b is frozen"} {
		if got := job.NoteWith(clause); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestUnmetReadsTheStoredReason(t *testing.T) {
	if got := Unmet(task.Event{Reason: "given back: a.txt differs"}); got != "a.txt differs" {
		t.Errorf("got %q", got)
	}
}
