package view

import (
	"iter"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader"
	"lanjobs/node/leader/failing"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/why"
	"lanjobs/node/monitor/observe"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// Source creates views of this member's copy of the ledger.
type Source struct {
	Self     task.NodeID
	Clock    task.Clock
	Ledger   Ledger
	Sessions Sessions
	Members  func() []Member // lists the cluster's machines; must not be called within Ledger.Read
	Metrics  *observe.Metrics

	failures failures
}

// Options describe how to build a View. The zero value is for a ledger that is up to date.
type Options struct {
	Leaderless bool          // no leader is known, so this member's copy of the ledger may be behind
	Silence    time.Duration // time since this member last knew a leader
	Starting   bool          // there is no leader because this member is still starting; see Standing
	Failing    bool          // also find the machines that fail tasks which succeed elsewhere; this is slow
	Commands   bool          // the caller may read job files, and so the commands of jobs
}

// View is the data from which API responses are built: the replicated ledger, and what this member currently knows about the
// other members. It is valid only within one call of Source.Look.
type View struct {
	*fsm.State
	Options
	self        task.NodeID
	leads       bool
	leader      task.NodeID
	former      task.NodeID // the leader before it
	out         bool        // this machine is no longer part of its cluster
	existsTwice bool        // see Standing
	now         time.Time
	sessions    Sessions
	metrics     *observe.Metrics
	members     map[task.NodeID]Member
	absent      map[task.NodeID]time.Duration // filled by unheard on first use
	voters      *voterState
	explains    *why.Explainer                // created by Why on first use
	failing     map[task.NodeID]failing.Count // the machines that fail tasks unusually often; set only with Options.Failing
	backlogs    map[string]backlog            // the waiting work of each queue, counted on first use
	named       map[string]*fsm.Job           // filled by newestNamed on first use
	started     []task.NodeInfo               // filled by startedMembers on first use
	times       estimator
	fastest     apitype.SpeedView // the highest results of rawSpeed; filled by speedOf on first use
}

// Look calls f with a View of the cluster while the ledger is locked. f must be fast and must not keep references into the View.
func (s *Source) Look(o Options, f func(*View)) {
	st := s.Ledger.Standing()
	v := &View{Options: o, self: s.Self, leads: st.Leads, leader: st.LeaderFor(s.Self), former: st.Former, out: st.Out, now: s.Clock.Wall().UTC(), sessions: s.Sessions, metrics: s.Metrics,
		existsTwice: st.ExistsTwice, members: map[task.NodeID]Member{}}
	if o.Leaderless {
		v.leads, v.leader = false, ""
	}
	if o.Failing {
		v.failing = s.failures.recent(s.Ledger, s.Clock.Awake())
	}
	members := slices.Clone(s.Members())
	s.Ledger.Read(func(state *fsm.State) {
		v.State, v.times.State = state, state
		for i, m := range members {
			m.Disk = v.diskOf(m.ID)
			if m.Away == 0 || v.hasCalledWithin(m.ID, m.Away) {
				m.Away = v.noticedAway(m.ID, st.Silence)
			}
			members[i], v.members[m.ID] = m, m
		}
		v.voters = voters(members, s.Self, st.Silence)
		f(v)
	})
}

// NewestJobs yields the newest n jobs, the newest first.
func NewestJobs(s *fsm.State, n int) iter.Seq[*fsm.Job] {
	return func(yield func(*fsm.Job) bool) {
		left := n
		s.Jobs.NewestFirst(func(j *fsm.Job) bool {
			left--
			return yield(j) && left > 0
		})
	}
}

// seen returns what the leader knows about a node. It returns false if this member does not lead.
func (v *View) seen(id task.NodeID) (leader.Seen, bool) {
	if !v.leads {
		return leader.Seen{}, false
	}
	return v.sessions.Seen(id)
}

// Why returns an Explainer, which says why a job or shard does not run. Only on the leader does it know more than the replicated
// ledger.
func (v *View) Why() *why.Explainer {
	if v.explains == nil {
		var known *plan.View
		if v.leads {
			known = v.sessions.View(v.State)
		}
		if known == nil {
			known = &plan.View{State: v.State, Now: v.Clock, Self: v.leader, NotLeader: true}
		}
		v.explains = why.New(known, v)
		v.explains.Unheard, v.explains.Leaderless = v.unheard(), v.Leaderless
		v.explains.Progress = v.progress
	}
	return v.explains
}

// WallNow returns this machine's wall clock at the time of the view.
func (v *View) WallNow() time.Time { return v.now }

// UptimeNow returns the cluster uptime. On the leader it includes the idle time since the last entry, which State.Uptime lacks.
func (v *View) UptimeNow() task.Millis { return v.Why().UptimeNow() }

// Heard implements why.Members.
func (v *View) Heard(id task.NodeID) (ago time.Duration, known bool) {
	seen, known := v.seen(id)
	return seen.Ago, known
}

// Ago returns the time since a timestamp of the leader, given in Unix milliseconds. Use it only for display, because it compares the clocks
// of two machines.
func (v *View) Ago(millis int64) time.Duration {
	if millis == 0 {
		return 0
	}
	return max(v.now.Sub(time.UnixMilli(millis)), 0)
}

// Silent reports whether a machine does not answer, according to the ledger or, while no leader is known, to this member.
func (v *View) Silent(n *fsm.Node) bool {
	if v.Leaderless {
		if m, known := v.members[n.Info.ID]; known {
			return m.Away > 0
		}
	}
	return !n.Online
}
