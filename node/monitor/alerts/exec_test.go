package alerts

import (
	"testing"
	"time"

	"lanjobs/task"
)

func TestAFailedExecIsNoAlert(t *testing.T) {
	o := newOfficeAtLevel(t)
	o.hang("solve1")
	target := o.s.Jobs.Get("solve1").Shard(0, 0).Fence
	o.submit("exec1", 1, func(s *task.Spec) { *s = *task.NewExec(target, []string{"false"}) })
	o.start("exec1", 0)(1)
	o.pass(5 * time.Minute)
	o.expect("", "")
}
