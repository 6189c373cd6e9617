//go:build unix

package runner

import (
	"context"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/output"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
)

func TestAttemptThatMovesBeforeItsStartReportsOnlyItsDownload(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	fetched := task.Transfer{Bytes: 1, Took: 2, Rate: 3}
	var b *testRunner
	b = newTestRunner(t, func(c *Config) {
		c.Carrier = &carrier{fetch: func(_ context.Context, w *workspace.Workspace) error {
			if !b.r.Preparing() {
				t.Error("an attempt that fetches does not count as preparing")
			}
			w.Fetched = fetched
			return workspace.End(task.EndMoved, 0, "")
		}}
	})
	x, e := b.run(leaving("out", "touch out"))
	if p, err := b.r.ReadLog(t.Context(), output.Query{Execution: x}); err != nil || !p.Done {
		t.Errorf("its log: %+v, %v", p, err)
	}
	if e.Outcome.End != task.EndMoved || e.Usage != (task.Usage{Fetch: fetched}) || b.r.Preparing() {
		t.Errorf("%+v, %+v", e.Outcome, e.Usage)
	}
}

func TestOlderGuardGivesOnlyTheRunTime(t *testing.T) {
	tier.Medium(t)
	for ran, want := range map[task.Millis]task.Millis{0: 1, 70: 70} {
		if u := new(Runner).usageOf(&attempt{record: &record{}}, &guard.Exit{Began: true, RunMillis: ran}); u != (task.Usage{Run: want}) {
			t.Errorf("%+v", u)
		}
	}
}
