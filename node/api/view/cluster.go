package view

import (
	"fmt"
	"strings"

	"lanjobs/fsm"
	"lanjobs/task"
)

// Values of ClusterView.Health.
const (
	Healthy  = "healthy"
	Degraded = "degraded"
	NoLeader = "no_leader"
)

// ClusterView returns the cluster without its jobs; see RecentJobs.
func (v *View) ClusterView() task.ClusterView {
	out := task.ClusterView{Name: v.Cluster.Name, ID: v.Cluster.ID, Term: v.Cluster.Term, Index: v.Index, Clock: v.Clock,
		Nodes: []task.NodeView{}, Jobs: []task.JobView{}, Voters: v.voters.voters}
	Present(v.State, func(n *fsm.Node) { out.Nodes = append(out.Nodes, v.NodeView(n)) })
	out.Survives = max(v.voters.answering-v.voters.needed(), 0)
	out.Copies = v.copies()
	out.Health, out.Sentence = v.health(len(out.Nodes))
	if v.leader != "" {
		out.Leader, out.LeaderName = v.leader, NameOf(v.State, v.leader)
	}
	if v.Orphan {
		out.StaleSeconds = v.Silence.Seconds()
	}
	v.levels(&out)
	out.Notices = append(v.warnings(), v.missedRuns()...)
	for _, a := range v.Alerts.List {
		if a.Open() && a.AckedBy == "" && a.Severity.AtLeast(task.SeverityLow) {
			out.Alerts = append(out.Alerts, a.Alert)
		}
	}
	return out
}

// health returns the health of the cluster, and a sentence that explains it.
func (v *View) health(machines int) (health, sentence string) {
	e := v.voters
	if v.leader == "" && v.out { // it gets no messages of elections
		return NoLeader, "this machine is no longer part of the cluster"
	}
	if v.leader == "" {
		return NoLeader, e.sentence()
	}
	switch {
	case v.Cluster.ID == "" || machines <= 1 && e.voters <= 1:
		return Healthy, "1 voter: this machine only"
	case e.voters == 1 && machines == 2:
		return Healthy, "2 machines, not yet fault tolerant: " + NameOf(v.State, v.leader) + " decides alone until a third one joins"
	case e.voters == 1 && v.mayVote() < 3:
		return Healthy, fmt.Sprintf("%d machines: 1 voter, not yet fault tolerant: that needs 3 voters, and only %d may vote (lanjobs node promote NODE)", machines, v.mayVote())
	case e.voters == 1 && v.awake() < 3:
		return Healthy, fmt.Sprintf("%d of %d machines are awake: 1 of them votes; %s of the state", v.awake(), machines, task.Plural(v.copies(), "copy", "copies"))
	case e.voters == 1:
		return Healthy, fmt.Sprintf("%d machines: 1 voter, not yet fault tolerant: more become voters once they are up to date", machines)
	case len(e.away) > 0:
		return Degraded, fmt.Sprintf("%d voters, %s: %s", e.voters, v.awayVoters(), survives(e.answering-e.needed(), " further"))
	case e.voters == 2:
		return Degraded, "2 voters: survives no failure"
	}
	return Healthy, fmt.Sprintf("%d voters: %s", e.voters, survives(e.answering-e.needed(), ""))
}

// mayVote counts the machines that can become voters: all except those that joined as workers or were demoted.
func (v *View) mayVote() (n int) {
	Present(v.State, func(m *fsm.Node) {
		if m.Info.Voter && m.Care.Seat != fsm.NodeDemote {
			n++
		}
	})
	return n
}

// awake counts the machines that answer.
func (v *View) awake() (n int) {
	Present(v.State, func(m *fsm.Node) {
		if !v.Silent(m) {
			n++
		}
	})
	return n
}

// copies counts the machines that store the cluster's state.
func (v *View) copies() (n int) {
	for _, m := range v.members {
		if m.Role != RoleWorker {
			n++
		}
	}
	return n
}

// awayVoters says which voters are silent, and which have a disk that cannot store anything.
func (v *View) awayVoters() string {
	silent, unable := v.awayNames()
	var parts []string
	if len(silent) > 0 {
		parts = append(parts, task.FirstFew(silent, MaxNamed, ", ")+" silent")
	}
	if len(unable) > 0 {
		parts = append(parts, task.FirstFew(unable, MaxNamed, ", ")+" without a working disk")
	}
	return strings.Join(parts, ", ")
}

func (v *View) awayNames() (silent, unable []string) {
	for _, m := range v.voters.away {
		if m.Away == 0 {
			unable = append(unable, NameOf(v.State, m.ID))
		} else {
			silent = append(silent, NameOf(v.State, m.ID))
		}
	}
	return silent, unable
}

func survives(n int, more string) string {
	switch {
	case n <= 0:
		return "survives no" + more + " failure"
	case n == 1:
		return "survives 1" + more + " failure"
	}
	return fmt.Sprintf("survives %d%s failures", n, more)
}

const (
	statusJobs  = 100 // number of unfinished jobs on the status page
	StatusEnded = 10  // number of finished jobs there
)

// RecentJobs returns the unfinished jobs and the newest finished ones, the newest first.
func (v *View) RecentJobs() []task.JobView {
	out := []task.JobView{}
	left, live, ended := v.Jobs.Live(), statusJobs, StatusEnded
	v.Jobs.NewestFirst(func(j *fsm.Job) bool {
		if j.State.Final() {
			if ended--; ended >= 0 {
				out = append(out, v.JobView(j))
			}
		} else {
			left--
			if live--; live >= 0 {
				out = append(out, v.JobView(j))
			}
		}
		return (left > 0 && live > 0) || ended > 0
	})
	return out
}
