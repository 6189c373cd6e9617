package leader

import (
	"testing"
	"testing/synctest"

	"lanjobs/task"
	"lanjobs/transport"
)

func TestYieldingMachineDoesNotGetItsShardBack(t *testing.T) {
	for _, yields := range []bool{false, true} {
		lead(t, func(o *office) {
			o.submit(1)
			a, next := o.poll(1).Assignments[0], make(chan *transport.PollReply)
			go func() { next <- o.poll(1, a.Fence) }()
			synctest.Wait()
			released := task.Report{Job: a.Job, Fence: a.Fence, Outcome: task.Outcome{End: task.EndDrained}}
			o.call("b", transport.MethodReport, &transport.ReportRequest{Incarnation: 1, Reports: []task.Report{released}, Yields: yields}, &transport.ReportReply{})
			if again := len((<-next).Assignments) > 0; again == yields {
				t.Errorf("the report says yields=%v, and the earlier poll gets the shard: %v", yields, again)
			}
		})
	}
}
