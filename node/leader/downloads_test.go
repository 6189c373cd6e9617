package leader

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

func TestOnlyASlowDownloadIsToldToMove(t *testing.T) {
	for rate, moves := range map[int64]bool{2e6: true, 1e9: false} {
		lead(t, func(o *office) {
			o.submit(1)
			a := o.poll(4).Assignments[0]
			other := task.NodeInfo{ID: "c", Name: "c", Slots: 4, Level: fsm.Level}
			o.call("c", transport.MethodRegister, &transport.RegisterRequest{Info: other, Incarnation: 1}, &transport.RegisterReply{})
			q := &transport.ProgressRequest{Ref: a.Ref(), Fence: a.Fence, Download: &task.Download{Left: 1e8, Done: task.Transfer{Rate: rate}}}
			o.call("b", transport.MethodProgress, q, &transport.ProgressReply{})
			var work transport.PollReply
			o.call("c", transport.MethodPoll, &transport.PollRequest{Incarnation: 1, Want: 4, Hold: task.Second}, &work)
			var reply transport.ProgressReply
			if o.call("b", transport.MethodProgress, q, &reply); reply.Move != moves || len(work.Assignments) > 0 {
				t.Errorf("at %d bytes a second: %+v; before the report, the other machine got %v", rate, reply, work.Assignments)
			}
		})
	}
}
