package fsm

import (
	"testing"

	"lanjobs/task"
)

// The recorded history in testdata/compat does not reach every stored sentence, so this test spells them out.
func TestStoredSentencesNeverChange(t *testing.T) {
	crowded := New()
	crowded.Jobs.shards = maxTotalShards + 1
	for _, c := range []struct{ got, want string }{
		{cancelReplaced, "replaced by the next run (overlap: replace)"},
		{cancelScheduleChanged, "its schedule was changed before it began"},
		{cancelNotStarted(task.Minute), "not started within 1m0s"},
		{cancelDeadline(task.Hour), "deadline of 1h0m0s passed"},
		{cancelAllAway([]string{"a"}), "a was away when the next run was due"},
		{skipOverlap("j1"), "the earlier run j1 has not ended"},
		{stageNoMachine, "no machine fits"},
		{stageNoOutput("plan", "files"), "no shard of plan has an output files"},
		{stageTooManyLines("plan.files", 7), "plan.files has more than 7 lines, which exceeds the limit on shards"},
		{stageFailedFast(2, 5, 4), "2 of 5 failed, 4 must succeed (success.fail_fast)"},
		{stageSomeAway(1, 3, []string{"a", "b"}), "1 of 3 succeeded; a, b were away"},
		{tooManyKeys(9), "the cluster remembers 9 shard keys, at most " + itoa(maxKeys) + " are allowed"},
		{tooHeavy(), "the records of this cluster's jobs have reached " + itoa(maxWeight>>20) + " MiB"},
		{crowded.checkSpaceForJob(&Spec{}).Detail, "the jobs of this cluster have " + itoa(maxTotalShards+1) + " shards together, at most " + itoa(maxTotalShards) + " are allowed"},
		{crashLoopMessage, "a machine went down while running this shard 3 times in a row, so the shard may be the cause"},
	} {
		if c.got != c.want {
			t.Errorf("level 1 stores %q, not %q", c.want, c.got)
		}
	}
}
