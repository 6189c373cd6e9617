//go:build unix

package runner

import (
	"context"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestACancelledTaskLeavesItsResultsAndReportsForLater(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	saveEarly := func(_ context.Context, files []task.File) error {
		t.Errorf("saved before the report: %v", files)
		return nil
	}
	b := newTestRunner(t, func(c *Config) { c.Carrier = &carrier{save: saveEarly} })
	spec := leaving("model", `trap 'cp "$LANJOBS_STOP" model; exit 0' TERM; echo 1 > log; echo 1 > other; echo ready; sleep 600 & wait`)
	spec.Stages[0].Reports = []string{"log"}
	x := b.start(spec, far())
	b.untilPrinted(x)
	b.r.Stop(x, task.StopCancelTask, task.Minute)
	e := b.exit(x)
	if e.Outcome.End != task.EndCancelled || e.Outcome.Message != task.StoppedMessage(task.StopCancel) || e.Unsaved == nil {
		t.Fatalf("%+v", e)
	}
	var kept []string
	err := e.Unsaved.Keep(t.Context(), func(_ context.Context, files []task.File, problem string) error {
		kept = append(task.Map(files, func(f task.File) string { return f.Name }), problem)
		return nil
	})
	if err != nil || !slices.Equal(kept, []string{"log", "model", ""}) {
		t.Errorf("%q, %v", kept, err)
	}
}

func TestATaskThatIsCancelledAloneMaySaveItsSuccess(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	begun, cancelled := make(chan bool), make(chan bool)
	save := func(ctx context.Context, _ []task.File) error {
		begun <- true
		<-cancelled
		return ctx.Err()
	}
	b := newTestRunner(t, func(c *Config) { c.Carrier = &carrier{save: save} })
	x := b.start(leaving("out", "touch out"), far())
	<-begun
	b.r.Stop(x, task.StopCancelTask, task.Minute)
	close(cancelled)
	if e := b.exit(x); e.Outcome.End != task.EndExited || e.Unsaved != nil {
		t.Errorf("%+v", e)
	}
}
