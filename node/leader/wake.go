package leader

import (
	"context"

	"lanjobs/fsm"
	"lanjobs/node/plan"
	"lanjobs/task"
	"lanjobs/transport"
)

// Waking returns the input for decisions about waking, or nil if this node is not the leader. Call it inside Log.Read.
func (l *Leader) Waking(s *fsm.State) *plan.Waking {
	if t := l.term.Load(); t != nil {
		return t.waking(s)
	}
	return nil
}

func (t *term) waking(s *fsm.State) *plan.Waking {
	w := &plan.Waking{View: t.view(s), Wall: t.wall.peek(s)}
	w.Voters, w.Copies = t.cfg.Servers()
	return w
}

// wakePlan stores how a machine can be woken, and tells it when it is needed. While a member is too old to store that, the machine still
// gets its answer.
func (c *calls) wakePlan(ctx context.Context, from task.NodeID, q *transport.WakePlanRequest) (reply *transport.WakePlanReply, err error) {
	if registered, _ := c.status(from, q.Incarnation); !registered {
		return nil, task.NewProblem(task.ErrConflict, "the node has not registered yet", "")
	}
	report, news := &fsm.ReportWake{Node: from, Incarnation: q.Incarnation, Report: q.Report}, false
	c.cfg.Log.Read(func(s *fsm.State) { news = report.IsNews(s) })
	if news && c.tooNew(report) == nil {
		if _, err := c.commit(ctx, report); err != nil {
			return nil, err
		}
	}
	c.cfg.Log.Read(func(s *fsm.State) {
		w, n := c.waking(s), s.Nodes.Get(from)
		if n.Wake.WakeReport != q.Report {
			n = new(*n)
			n.Wake.WakeReport = q.Report
		}
		reply = &transport.WakePlanReply{Now: task.MomentOf(w.Wall), Runs: w.RunsFor(n)}
		reply.Done = q.Report.Woken && n.Online && w.Done(n, reply.Runs)
	})
	return reply, nil
}

// noteWaking records that a machine which registers has just woken. It must come before the machine gets work.
func (c *calls) noteWaking(ctx context.Context, from task.NodeID, q *transport.RegisterRequest) (err error) {
	woke := false
	c.cfg.Log.Read(func(s *fsm.State) {
		n := s.Nodes.Get(from)
		woke = n != nil && n.Wake.Allowed && (q.Slept > 0 || n.Asleep())
	})
	if woke {
		_, err = c.commit(ctx, &fsm.NodeWoke{Node: from})
	}
	return err
}
