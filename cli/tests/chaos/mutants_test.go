//go:build e2e && mutants && linux

package chaos

import (
	"encoding/json"
	"os"
	"slices"
	"testing"

	"lanjobs/cli/tests/chaos/chaostest"
	"lanjobs/cli/tests/repo"
)

// TestChaosFindsMutants plays a seed with a program that is broken on purpose. So it shows that the faults and the record are real, where the
// tests of package chaostest show only that a record is judged right.
func TestChaosFindsMutants(t *testing.T) {
	ctx := needChaos(t)
	for _, m := range []struct {
		name, dir, function, statements string
		checks                          []chaostest.Check // one of them must fail
	}{
		{"a holder trusts its lease for too long", "node/worker", "lease.extend", "sent = sent.Add(4 * ttl.Duration())", []chaostest.Check{chaostest.OneHolder}},
		{"a task is blamed for its machine", "node/leader/plan", "View.possibleLack", "return task.Need{}", []chaostest.Check{chaostest.FreeFailures}},
		{"no machine counts as broken", "node/leader/plan", "Broken", "return false", []chaostest.Check{chaostest.BoundedShare}},
		{"a cleanup starts beside the work", "fsm", "stageEdit.mustWait", "return e.j.hasUnfinishedNeed(e.i)", []chaostest.Check{chaostest.NeedsFirst}},
		{"a retry does not prepare", "fsm", "addPreparations", "return false", []chaostest.Check{chaostest.WorkPrepared}},
		// The guard sends no SIGTERM to a task that would not notice it, so this mutant sends its own.
		{"exit code 0 counts after a stop", "task/runner/guard", "guard.noteNotice", "a.terminate(); return", []chaostest.Check{chaostest.RightFiles}},
		{"a blocked machine may vote", "node/raft/voters", "seat.shutOut", "return false", []chaostest.Check{chaostest.NoBlockedVote}},
		// After a blackout, entries are missing, or the voters notice that their logs are damaged.
		{"the log is not synced", "node/raft/raftstore", "openBolt",
			"return raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: boltfile.Options(), NoSync: true, MsgpackUseNewTimeFormat: true})",
			[]chaostest.Check{chaostest.NothingLost, chaostest.NotStuck}},
	} {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			var overlay struct{ Replace map[string]string }
			if err := json.Unmarshal([]byte(repo.ReadText(t, repo.BreakFunction(t, repo.Root+"/"+m.dir, m.function, m.statements))), &overlay); err != nil {
				t.Fatal(err)
			}
			verdict, logs := playChaos(ctx, t, buildChaosPrograms(t, overlay.Replace), 0)
			found := slices.IndexFunc(verdict.Violations, func(v chaostest.Violation) bool { return slices.Contains(m.checks, v.Check) })
			if found < 0 {
				t.Fatalf("none of %q has failed; the violations are %q, the logs in %q", m.checks, verdict.Violations, logs)
			}
			t.Logf("%s, among them: %s", verdict.Summary(), verdict.Violations[found])
			_ = os.RemoveAll(logs)
		})
	}
}
