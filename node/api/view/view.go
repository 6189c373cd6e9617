package view

import (
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader"
	"lanjobs/node/observe"
	"lanjobs/node/plan"
	"lanjobs/node/why"
	"lanjobs/task"
)

// Source creates views of this member's copy of the ledger.
type Source struct {
	Self     task.NodeID
	Clock    task.Clock
	Ledger   Ledger
	Sessions Sessions
	Members  func() []Member // not called within Ledger.Read
	Metrics  *observe.Metrics

	failures failures
}

// Copy says how far this member's copy of the ledger may be behind if no leader is known. The zero value means that it is up to date.
type Copy struct {
	Orphan  bool          // no leader is known
	Silence time.Duration // time since this member last knew one
}

// View is the data from which answers are made: the state of the ledger, and what this member knows at the moment. It is valid only within
// one call of Look.
type View struct {
	*fsm.State
	Copy
	leads    bool
	leader   task.NodeID
	out      bool // this machine is no longer part of its cluster
	now      time.Time
	sessions Sessions
	metrics  *observe.Metrics
	members  map[task.NodeID]Member
	voters   *electorate
	explains *why.Explainer               // see Why
	failing  map[task.NodeID]plan.Failing // only within LookAtNodes
	backlogs map[string]*backlog          // see backlogOf
	times    estimator
}

// Look calls f with a view. f must be fast and must not keep references to the state.
func (s *Source) Look(c Copy, f func(*View)) {
	st := s.Ledger.Standing()
	v := &View{Copy: c, leads: st.Leads, leader: st.LeaderFor(s.Self), out: st.Out, now: s.Clock.Wall().UTC(), sessions: s.Sessions, metrics: s.Metrics,
		members: map[task.NodeID]Member{}}
	if v.Orphan {
		v.leads, v.leader = false, ""
	}
	members := slices.Clone(s.Members())
	for i, m := range members {
		m.Disk = v.diskOf(m.ID)
		members[i], v.members[m.ID] = m, m
	}
	v.voters = voters(members, s.Self, st.Silence)
	s.Ledger.Read(func(state *fsm.State) {
		v.State, v.times.State = state, state
		v.voters.name(state)
		f(v)
	})
}

// LookAtNodes is like Look, for views of machines: its view also knows which machines fail tasks that succeed on others.
func (s *Source) LookAtNodes(c Copy, f func(*View)) {
	failing := s.failures.recent(s.Ledger, s.Clock.Awake())
	s.Look(c, func(v *View) {
		v.failing = failing
		f(v)
	})
}

// seen returns what the leader knows about a node. It returns false if this member does not lead.
func (v *View) seen(id task.NodeID) (leader.Seen, bool) {
	if !v.leads {
		return leader.Seen{}, false
	}
	return v.sessions.Seen(id)
}

// Why returns the Explainer that says why something does not run. It uses what the leader knows or, on other members, only the ledger.
func (v *View) Why() *why.Explainer {
	if v.explains == nil {
		var known *plan.View
		if v.leads {
			known = v.sessions.View(v.State)
		}
		if known == nil {
			known = &plan.View{State: v.State, Now: v.Clock, Self: v.leader, Stranger: true}
		}
		v.explains = why.New(known, v)
	}
	return v.explains
}

// Heard implements why.Members.
func (v *View) Heard(id task.NodeID) (ago time.Duration, known bool) {
	seen, known := v.seen(id)
	return seen.Ago, known
}

// Ago returns the time since a leader's wall clock showed millis. It is only for people, because it compares the clocks of two machines.
func (v *View) Ago(millis int64) time.Duration {
	if millis == 0 {
		return 0
	}
	return max(v.now.Sub(time.UnixMilli(millis)), 0)
}

// Present calls f for each machine that is a member.
func Present(s *fsm.State, f func(*fsm.Node)) {
	for _, n := range s.Nodes.All() {
		if n.Gone == "" {
			f(n)
		}
	}
}

// Silent reports whether a machine does not answer, according to the ledger or, while no leader is known, to this member.
func (v *View) Silent(n *fsm.Node) bool {
	if v.Orphan {
		if m, known := v.members[n.Info.ID]; known {
			return m.Away > 0
		}
	}
	return !n.Online
}

// NameOf returns the name of a machine, or its id if the ledger does not know the machine.
func NameOf(s *fsm.State, id task.NodeID) string {
	if n := s.Nodes.Get(id); n != nil {
		return n.Name()
	}
	return string(id)
}
