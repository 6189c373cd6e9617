package leader

import (
	"context"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// noteYield stores what a polling worker says about its yielding, if that is news. After a failure the next poll says it again.
func (c *calls) noteYield(ctx context.Context, from task.NodeID, q *transport.PollRequest) {
	if q.Yield == nil {
		return
	}
	report, news := &fsm.ReportYield{Node: from, Incarnation: q.Incarnation, Report: *q.Yield}, false
	c.cfg.Log.Read(func(s *fsm.State) { news = report.ChangesState(s) })
	if !news {
		return
	}
	if _, err := c.commit(ctx, report); err != nil {
		c.cfg.Slog.Debug("cannot record whether a machine yields", "node", from, "error", err)
	}
}

// yieldNews returns a machine's rules for yielding, or nil if it follows them already. has is its report, or nil.
func (c *calls) yieldNews(id task.NodeID, has *task.YieldReport) (news *transport.YieldNews) {
	var version uint64
	if has != nil {
		version = has.Version
	}
	c.cfg.Log.Read(func(s *fsm.State) {
		n := s.Nodes.Get(id)
		if n == nil || n.Yield.Order.Version == version {
			return
		}
		news = &transport.YieldNews{Order: n.Yield.Order}
		if until := n.Yield.Order.Until; until != 0 {
			// s.Wall is recent enough: a machine asks right after the entry that has changed its rules or has registered it.
			news.Left = min(max(task.Millis(until-s.Wall), 0), task.MaxYieldFor)
		}
	})
	return news
}

// announceYield ends the waiting polls of the machines whose rules an entry may have changed, so that they learn of them at once.
func (t *term) announceYield(d *draft) {
	for _, c := range d.Commands {
		switch c := c.(type) {
		case *fsm.SetYield:
			t.sessions.dismiss(c.Node)
		case *fsm.SetNode:
			if c.Action == fsm.NodeResume && t.hasYieldRules(c.Node) {
				t.sessions.dismiss(c.Node)
			}
		}
	}
}

func (t *term) hasYieldRules(id task.NodeID) (has bool) {
	t.cfg.Log.Read(func(s *fsm.State) {
		n := s.Nodes.Get(id)
		has = n != nil && n.Yield.Order.Version > 0
	})
	return has
}
