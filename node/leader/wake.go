package leader

import (
	"context"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/wakeplan"
	"lanjobs/task"
	"lanjobs/transport"
)

// Waking returns the input for decisions about waking, or nil if this node is not the leader. Call it inside Log.Read.
func (l *Leader) Waking(s *fsm.State) *wakeplan.Waking {
	if t := l.term.Load(); t != nil {
		return t.waking(s)
	}
	return nil
}

func (t *term) waking(s *fsm.State) *wakeplan.Waking {
	w := &wakeplan.Waking{View: t.view(s), Wall: t.wall.peek(s)}
	w.Voters, w.Copies = t.cfg.Servers()
	return w
}

// wakePlan stores how a machine can be woken, and tells it when it is needed.
func (c *calls) wakePlan(ctx context.Context, from task.NodeID, q *transport.WakePlanRequest) (reply *transport.WakePlanReply, err error) {
	if registered, _ := c.status(from, q.Incarnation); !registered {
		return nil, task.NewProblem(task.ErrConflict, "the node has not registered yet", "")
	}
	report, news := &fsm.ReportWake{Node: from, Incarnation: q.Incarnation, Report: q.Report}, false
	c.cfg.Log.Read(func(s *fsm.State) { news = report.ChangesState(s) })
	if news {
		if _, err := c.commit(ctx, report); err != nil {
			return nil, err
		}
	}
	worked := c.sessions.justWorked(from)
	c.cfg.Log.Read(func(s *fsm.State) {
		w, n := c.waking(s), s.Nodes.Get(from)
		if n.Wake.WakeReport != q.Report {
			n = new(*n)
			n.Wake.WakeReport = q.Report
		}
		reply = &transport.WakePlanReply{Now: task.MomentOf(w.Wall), Runs: w.RunsFor(n)}
		reply.Done = q.Report.Woken && !worked && w.Done(n, reply.Runs)
	})
	return reply, nil
}

// workCounts is how long a machine still counts as at work after a task. It covers the time between two of its questions, in which a short
// task can begin and end.
const workCounts = 10 * time.Second

// noteWork records that tasks have ended on a node. Attempts that could not start do not count, or they would keep it awake for ever.
func (s *sessions) noteWork(id task.NodeID, reports []task.Report) {
	if slices.ContainsFunc(reports, func(r task.Report) bool { return !r.Outcome.End.GivenBack() }) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.session(id).worked = s.cfg.Clock.Awake()
	}
}

func (s *sessions) justWorked(id task.NodeID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	worked := s.session(id).worked
	return worked > 0 && s.cfg.Clock.Awake()-worked < workCounts
}

// justFailedToWake reports whether the time for a machine's last try has just ended. No entry marks that moment.
func justFailedToWake(s *fsm.State, uptime task.Millis) bool {
	return slices.ContainsFunc(s.Nodes.All(), func(n *fsm.Node) bool { return n.Wake.Failed(uptime) && !n.Wake.Failed(uptime-task.WakeWait) })
}

// noteWaking records that a machine which registers has just woken. It must come before the machine gets work.
func (c *calls) noteWaking(ctx context.Context, from task.NodeID, q *transport.RegisterRequest) (err error) {
	woke := false
	c.cfg.Log.Read(func(s *fsm.State) {
		n := s.Nodes.Get(from)
		if n != nil && n.Wake.Allowed {
			woke = q.Slept > 0 || n.Asleep()
		}
	})
	if woke {
		_, err = c.commit(ctx, &fsm.NodeWoke{Node: from})
	}
	return err
}
