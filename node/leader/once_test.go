package leader

import (
	"encoding/json"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

func TestConfirmedLeaseOfATaskThatStartsOnceIsNotResent(t *testing.T) {
	lead(t, func(o *office) {
		st := task.StageSpec{Name: "main", Shards: 1, When: task.WhenSuccess, Run: "x", Lease: task.DefaultLease(task.Minute), Retry: task.DefaultRetry(), OnStop: task.OnStopFail}
		data, _ := json.Marshal(task.Spec{Name: "x", Queue: "default", Retain: task.Day, Stages: []task.StageSpec{st}})
		if r, err := o.hand(fsm.SubmitJob{Spec: data, Digest: data}); err != nil || r.Err != nil {
			t.Fatal(err, r.Err)
		}
		first := o.poll(4).Assignments
		if len(first) != 1 || !first[0].MustRenew {
			t.Fatalf("%+v", first)
		}
		if again := o.poll(4).Assignments; len(again) != 1 {
			t.Fatalf("a lost assignment is not sent again: %+v", again)
		}
		o.call("b", transport.MethodRenew, &transport.RenewRequest{Incarnation: 1, Fences: []task.Fence{first[0].Fence}}, &transport.RenewReply{})
		if again := o.poll(4).Assignments; len(again) != 0 {
			t.Fatalf("sent again after its task may have begun: %+v", again)
		}
	})
}
