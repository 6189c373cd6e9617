//go:build unix

package guard

import (
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/process"
)

// The attempt "mine" ends, while x and y run. x has begun at 100, and y at 200.
func TestAnOrphanIsSparedForATaskThatMayOwnIt(t *testing.T) {
	all := &census{
		procs:   []process.Info{{PID: 10, Start: 10}, {PID: 20, Start: 100}, {PID: 30, Start: 200}},
		running: map[int]task.ExecutionID{10: "mine", 20: "x", 30: "y"},
	}
	for _, c := range []struct {
		name  string
		start uint64
		mark  task.ExecutionID
		tag   int
		want  task.ExecutionID
	}{
		{name: "older than both", start: 50},
		{name: "older than the task that it names", start: 50, mark: "y"},
		{name: "hidden", start: 150, want: "x"},
		{name: "of a task that has ended", start: 150, mark: "over", want: "x"},
		{name: "forged", start: 150, mark: "y", want: "x"},
		{name: "marked", start: 250, mark: "y", want: "y"},
		{name: "marked by the older one", start: 250, mark: "x", want: "x"},
		{name: "tagged", start: 250, tag: 30, want: "y"},
	} {
		others := rivalsOf("mine", all, func(int) task.ExecutionID { return c.mark }, func(int) int { return c.tag })
		if got := others.mayOwn(process.Info{PID: 99, SID: 99, Start: c.start}); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
