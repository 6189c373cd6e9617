package leader

import (
	"context"
	"testing"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// Stop orders are forgotten when their attempts end. A term can last for months, so they would pile up.
func TestStopOrdersAreDroppedWhenAttemptsEnd(t *testing.T) {
	lead(t, func(o *office) {
		remembered := func() int {
			n, err := o.l.awaitTerm(o.t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return len(n.sessions.nodes["b"].orders)
		}
		stop := func() {
			job := o.submit(1)
			a := o.poll(1).Assignments[0]
			if r, err := o.l.Propose(context.Background(), &fsm.CancelJob{Job: job}); err != nil || r.Err != nil {
				t.Fatal(err, r.Err)
			}
			if got := o.poll(1, a.Fence).Orders; len(got) != 1 || remembered() != 1 {
				t.Fatalf("%+v, %d remembered", got, remembered())
			}
			report := &transport.ReportRequest{Reports: []task.Report{{Job: job, Fence: a.Fence, Outcome: task.Outcome{End: task.EndCancelled}}}}
			o.call("b", transport.MethodReport, report, &transport.ReportReply{})
		}
		for range 3 {
			stop()
		}
		o.poll(1)
		if n := remembered(); n != 0 {
			t.Fatalf("%d orders are remembered, and nothing runs", n)
		}
	})
}

func TestAShorterGraceIsSentAtOnce(t *testing.T) {
	lead(t, func(o *office) {
		job := o.submit(1)
		a := o.poll(1).Assignments[0]
		for _, grace := range []task.Millis{task.Minute, 1} {
			if r, err := o.l.Propose(context.Background(), &fsm.CancelJob{Job: job, Grace: grace}); err != nil || r.Err != nil {
				t.Fatal(err, r.Err)
			}
			if got := o.poll(1, a.Fence).Orders; len(got) != 1 || got[0].Grace != grace {
				t.Fatalf("orders %+v, want one with the grace %d", got, grace)
			}
		}
	})
}
