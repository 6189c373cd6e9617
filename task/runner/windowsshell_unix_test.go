//go:build unix

package runner

import (
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func TestNothingIsSavedAfterTheStopOfAWindowsShell(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b, stored := newSavingRunner(t)
	x := b.start(savedEvery(task.Hour, `trap "echo late > state; exit 0" TERM; `+idle), far())
	b.awaitReady(x)
	b.r.mu.Lock()
	b.r.attempts[x].record.WindowsShell = true
	b.r.mu.Unlock()
	b.r.Stop(x, task.StopDrain, task.Hour)
	if e := b.exit(x); stored.last() != "" || e.Outcome.End != task.EndDrained {
		t.Errorf("saved %q; the task: %+v", stored.last(), e.Outcome)
	}
}
