package follow

import (
	"encoding/json"
	"testing"

	"lanjobs/task"
)

func TestIsFailureReadsOnlyTheState(t *testing.T) {
	const decoy = `"state":"failed"`
	for state, want := range map[task.ShardState]bool{task.ShardFailed: true, task.ShardSucceeded: false} {
		outputs := []task.KV{{Name: "state", Value: "failed"}, {Name: "text", Value: decoy}}
		facts, err := json.Marshal(Ended{State: state.String(), Item: decoy, Outputs: outputs})
		if got := IsFailure(facts); err != nil || got != want {
			t.Errorf("IsFailure(%s) is %t, want %t: %v", facts, got, want, err)
		}
	}
}
