package fsm

import (
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// A worker of an earlier release knows such a refusal by its last words. The sentence is no part of the state.
func TestEachLimitOnResultsNamesItsOwnWayOut(t *testing.T) {
	tier.Slow(t)
	const full = task.MaxFiles / task.MaxResults
	var files []task.File
	for i := range task.MaxResults + 1 {
		files = append(files, file(itoa(i), "1"))
	}
	l, a := newLedger(t), newest("a")
	a.Info.Slots = full + 1
	l.ok(0, a, submit("j1", batchStage(full+1, 0)))
	for k := range full {
		l.ok(0, results(0, k, l.one("j1", 0, k), true, files[1:]...))
	}
	last := l.one("j1", 0, full)
	for want, count := range map[string]int{"--sync": 1, "--here": len(files)} {
		put := results(0, full, last, true, files[:count]...)
		l.refused("too_large", put)
		problem := put.apply(l.s).Err
		if !task.IsTooManyFiles(problem) || !strings.Contains(problem.Detail, want) {
			t.Errorf("%d further results: got %v, want a refusal for too many files that names %s", count, problem, want)
		}
	}
}
