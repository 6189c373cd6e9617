package follow

import (
	"fmt"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestNews(t *testing.T) {
	n := newNews()
	for _, e := range []task.Event{
		{Kind: task.EventLeaseGrant, Stage: "a", Shards: "0-3", NodeName: "nas"},
		{Kind: task.EventLeaseRelease, Stage: "a", Shards: "0", NodeName: "nas", To: "succeeded", Reason: "any words"},
		{Kind: task.EventLeaseRelease, Stage: "a", Shards: "1", NodeName: "nas", Reason: "exit 1"},
		{Kind: task.EventCheckpoint, Stage: "a", Shards: "2", Seq: 5},
		{Kind: task.EventLeaseExpire, Stage: "a", Shards: "2", NodeName: "nas", Reason: "lease was not renewed"},
		{Kind: task.EventLeaseGrant, Stage: "a", Shards: "1-2", NodeName: "pc"},
		{Kind: task.EventLeaseRelease, Stage: "a", Shards: "3", NodeName: "nas", Reason: "exit 2"},
		{Kind: task.EventLeaseGrant, Stage: "a", Shards: "3", NodeName: "nas"},
		{Kind: task.EventShardState, Stage: "a", Shards: "1", From: "running", To: "failed", Reason: "exit 1 is permanent"},
		{Kind: task.EventLeaseRelease, Stage: "a", Shards: "2", NodeName: "pc", End: task.EndCancelled, Reason: "any words"},
		{Kind: task.EventLeaseRelease, Stage: "a", Shards: "4", NodeName: "pc", To: "succeeded", ExitCode: 3, Reason: "exit 3"},
		// A shard that has succeeded starts without a checkpoint when it is retried.
		{Kind: task.EventCheckpoint, Stage: "b", Shards: "0", Seq: 9},
		{Kind: task.EventLeaseRelease, Stage: "b", Shards: "0", NodeName: "pc", To: "succeeded", Reason: "any words"},
		{Kind: task.EventLeaseExpire, Stage: "b", Shards: "0", NodeName: "pc", Reason: "lost"},
		{Kind: task.EventLeaseGrant, Stage: "b", Shards: "0", NodeName: "nas"},
		{Kind: task.EventLeaseRelease, Stage: "a", Shards: "3", NodeName: "nas", Reason: "exit 64"},
		{Kind: task.EventShardState, Stage: "a", Shards: "3", NodeName: "nas", From: "running", To: "failed", Reason: "exit 64 is permanent"},
	} {
		n.event(e)
	}
	want := []string{
		"a/1 moved nas → pc: exit 1",
		"a/2 moved nas → pc: lease was not renewed; resumes at checkpoint 5",
		"a/3 ended on nas: exit 2",
		"a/3 again on nas",
		"a/1 failed: exit 1 is permanent",
		"a/4 succeeded (exit 3)",
		"b/0 moved pc → nas: lost",
		"a/3 failed: exit 64 is permanent",
	}
	if got := n.take(); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("have %s\nwant %s", strings.Join(got, "\n     "), strings.Join(want, "\n     "))
	}
	if got := n.take(); len(got) != 0 {
		t.Errorf("told twice: %q", got)
	}
}
