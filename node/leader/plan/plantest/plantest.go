// Package plantest builds ledgers for the tests of the leader's decisions.
package plantest

import (
	"encoding/json"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// NewLedger returns a ledger in which the nodes have registered.
func NewLedger(t testing.TB, nodes ...task.NodeInfo) *fsm.State {
	t.Helper()
	s := fsm.New()
	for _, n := range nodes {
		Apply(t, s, &fsm.RegisterNode{Info: n, Incarnation: 1})
	}
	return s
}

// Apply applies commands as one entry of the leader "a". The test fails if the ledger refuses a command.
func Apply(t testing.TB, s *fsm.State, commands ...fsm.Command) []fsm.Result {
	t.Helper()
	return ApplyEntry(t, s, &fsm.Entry{Leader: "a", Commands: commands})
}

// ApplyEntry is like Apply for a whole entry.
func ApplyEntry(t testing.TB, s *fsm.State, entry *fsm.Entry) []fsm.Result {
	t.Helper()
	results, _ := s.ApplyEntry(s.Index+1, entry)
	for _, r := range results {
		if r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	return results
}

// Pass advances the cluster clock.
func Pass(s *fsm.State, d task.Millis) {
	for ; d > 0; d -= fsm.MaxElapsed {
		s.ApplyEntry(s.Index+1, &fsm.Entry{Leader: "a", Elapsed: min(d, fsm.MaxElapsed)})
	}
}

// Submit submits a job whose name and id are id, and which is kept for a day.
func Submit(t testing.TB, s *fsm.State, id string, spec task.Spec) {
	t.Helper()
	spec.Name = id
	spec.Retain = task.Day
	data, err := json.Marshal(spec)
	if err != nil {
		t.Fatal(err)
	}
	Apply(t, s, &fsm.SubmitJob{RequestID: task.RequestID(id), Job: task.JobID(id), Spec: data, Digest: data})
}

// Job returns a job of one stage in the default queue, with the default priority.
func Job(stage task.StageSpec) task.Spec {
	return task.Spec{Queue: "default", Priority: 50, Stages: []task.StageSpec{stage}}
}

// Node returns a machine with 4 slots and 4 CPUs.
func Node(id string, labels ...task.KV) task.NodeInfo {
	return task.NodeInfo{ID: task.NodeID(id), Name: id, Slots: 4, CPUs: 4, Labels: labels}
}

// Stage returns a stage whose shards are retried after a second, and may lose many leases.
func Stage(name string, shards int, ttl task.Millis, needs ...string) task.StageSpec {
	retry := task.DefaultRetry()
	retry.Initial = task.Second
	retry.LeaseLosses = 1000
	return task.StageSpec{Name: name, Shards: shards, Needs: needs, When: task.WhenSuccess, Run: "x", Lease: task.DefaultLease(ttl), Retry: retry}
}

// Seeds is like tier.Seeds, but plays ten seeds for each that is asked for, because these simulations are cheap.
func Seeds(t testing.TB, usual int) int {
	const factor = 10
	switch {
	case tier.AskedSeeds() > 0:
		return factor * tier.AskedSeeds()
	case tier.PlaysSlow(t):
		return usual
	}
	return min(usual, factor*tier.FewSeeds)
}
