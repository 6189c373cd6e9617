//go:build unix

package runner

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestTaskWithTooManyResultsIsNotRetried(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	tooMany := fmt.Sprintf("seq -f out%%g %d | xargs touch", task.MaxResults+1)
	for _, c := range []struct {
		script  string
		refusal error
		want    task.Verdict
	}{
		{tooMany, nil, task.VerdictPermanent},
		{"touch out", task.NewProblem(task.ErrTooLarge, "a stage may have 20000; "+task.UseAnArchive, ""), task.VerdictPermanent},
		{"touch out", task.NewProblem(task.ErrTooLarge, "the ledger is full", ""), task.VerdictRetry},
		{tooMany + "; exit 1", nil, task.VerdictRetry},
		{"true", nil, task.VerdictRetry},
	} {
		b := newTestRunner(t, func(cfg *Config) {
			cfg.Carrier = &carrier{save: func(context.Context, []task.File) error { return c.refusal }}
		})
		_, e := b.run(leaving("out*", c.script))
		if got := task.DefaultRetry().Judge(e.Outcome); got != c.want || strings.Count(e.Outcome.Message, task.UseAnArchive) > 1 {
			t.Errorf("%s: the verdict on %+v is %d, want %d", c.script, e.Outcome, got, c.want)
		}
	}
}
