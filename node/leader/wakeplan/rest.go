package wakeplan

import (
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// shortestSleep is the least time until its alarm for which a woken machine goes back to sleep.
const shortestSleep = time.Minute

// RunIsNear reports whether one of the runs is so near that the machine should not sleep.
func RunIsNear(runs []task.Run, now time.Time) bool {
	return slices.ContainsFunc(runs, func(r task.Run) bool {
		left := r.Due.Time().Sub(now)
		return left > -RunPatience && left < AlarmLead+shortestSleep
	})
}

// Done reports whether the cluster can do without a machine that lanjobs has woken. runs is the result of RunsFor.
func (w *Waking) Done(n *fsm.Node, runs []task.Run) bool {
	id := n.Info.ID
	switch {
	case len(w.State.Leases.Of(id)) > 0, RunIsNear(runs, w.Wall):
		return false
	case id == w.Self && slices.ContainsFunc(w.State.Nodes.All(), w.sleepsSoon):
		return false // the leader goes last, or two machines could hand the vote to each other while both fall asleep
	case slices.Contains(w.Voters, id) && !w.othersCanVote(id) && w.needsLeader():
		return false
	case LeftAlone(n, w.Wall) != "" || n.Yields():
		return true
	case w.hasMissingFile(n), !TakesPackets(n) && w.workComes(n):
		return false
	}
	stored := w.State.Nodes.Get(id)
	return w.couldStart([]*fsm.Node{stored}, nil) <= w.couldStart(nil, stored) // otherwise it would be woken again at once
}

func (w *Waking) sleepsSoon(n *fsm.Node) bool {
	return n.Info.ID != w.Self && n.Online && n.Wake.Woken && len(w.State.Leases.Of(n.Info.ID)) == 0
}

// needsLeader reports whether work runs, waits for a retry, or waits for a machine that is being woken.
func (w *Waking) needsLeader() bool {
	if w.State.Leases.Len() > 0 || len(w.wanted()) > 0 {
		return true
	}
	for j := range w.liveJobs() {
		if slices.ContainsFunc(j.Stages, waitsForRetry) && !w.starved(j) {
			return true
		}
	}
	return false
}

func waitsForRetry(st fsm.Stage) bool { return st.Waits > 0 }

// workComes reports whether a job that makes progress has a later stage or a retry that no other awake machine could run.
func (w *Waking) workComes(n *fsm.Node) bool {
	for j := range w.liveJobs() {
		if j.Active() == 0 && !slices.ContainsFunc(j.Stages, waitsForRetry) || w.starved(j) {
			continue
		}
		for i, st := range j.Stages {
			spec := &j.Spec.Stages[i]
			instead := func(o *fsm.Node) bool {
				return o.Info.ID != n.Info.ID && w.runsFreely(o) && !o.Wake.Woken && w.FitsIfAwake(o, j.Queue(), spec)
			}
			comes := st.State == task.StageWaiting || waitsForRetry(st)
			if !comes || !w.FitsIfAwake(n, j.Queue(), spec) {
				continue
			}
			if spec.Broadcast || !slices.ContainsFunc(w.State.Nodes.All(), instead) {
				return true
			}
		}
	}
	return false
}
