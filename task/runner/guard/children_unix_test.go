//go:build unix

package guard

import (
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/process"
)

func TestClaimsOfOrphans(t *testing.T) {
	procs := []process.Info{{PID: 20, Start: 100}, {PID: 30, Start: 200}, {PID: 21, Start: 150}, {PID: 22, Start: 250}}
	marks := map[int]task.ExecutionID{}
	claim := orphanOwners(procs, map[int]task.ExecutionID{20: "x", 30: "y"}, func(pid int) task.ExecutionID { return marks[pid] })
	for _, c := range []struct {
		orphan int
		mark   task.ExecutionID
		want   task.ExecutionID
	}{{2, "x", "x"}, {2, "", ""}, {2, "over", ""}, {2, "y", ""}, {3, "y", "y"}, {3, "x", "x"}} {
		p := procs[c.orphan]
		if marks[p.PID] = c.mark; claim(p) != c.want {
			t.Errorf("%+v with mark %q: %q, want %q", p, c.mark, claim(p), c.want)
		}
	}
}
