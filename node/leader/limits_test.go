package leader

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

func specWithTimeout(timeout task.Millis) []byte {
	st := task.StageSpec{Name: "main", Shards: 1, When: task.WhenSuccess, Run: "x", Timeout: timeout, Lease: task.DefaultLease(task.Minute), Retry: task.DefaultRetry()}
	data, _ := json.Marshal(task.Spec{Name: "x", Queue: "default", Retain: task.Day, Stages: []task.StageSpec{st}})
	return data
}

func TestALongerLimitReachesTheWorkerAtOnceAndIsRepeated(t *testing.T) {
	lead(t, func(o *office) {
		short, long := specWithTimeout(task.Minute), specWithTimeout(task.Hour)
		submitted, err := o.hand(fsm.SubmitJob{Spec: short, Digest: short})
		if err != nil {
			t.Fatal(err)
		}
		fence := o.poll(4).Assignments[0].Fence
		want := []transport.AttemptLimits{{Fence: fence, Limits: task.TimeLimits{Timeout: task.Hour}}}
		check := func(where string, got []transport.AttemptLimits) {
			t.Helper()
			if !slices.Equal(got, want) {
				t.Errorf("%s has the limits %+v", where, got)
			}
		}
		waiting := make(chan *transport.PollReply, 1)
		go func() { waiting <- o.poll(3, fence) }()
		synctest.Wait()
		if err := fsm.ErrorOf(o.l.Propose(context.Background(), &fsm.RetryJob{Job: submitted.Job, Spec: long, Digest: long})); err != nil {
			t.Fatal(err)
		}
		check("the waiting poll", (<-waiting).Limits)

		start := time.Now()
		if r := o.poll(3, fence); len(r.Limits) > 0 || time.Since(start) < repeatLimits {
			t.Errorf("the next poll has not waited: %+v", r)
		}
		check("a later poll", o.poll(3, fence).Limits)

		o.end()
		o.begin()
		renewed, err := o.renew(fence)
		if err != nil {
			t.Fatal(err)
		}
		check("a renewal with a new leader", renewed.Limits)
	})
}
