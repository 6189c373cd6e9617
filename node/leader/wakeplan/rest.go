package wakeplan

import (
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file decides when a machine that lanjobs has woken may go back to sleep. It stays awake while the cluster needs it, and also if it
// would be woken again at once, or could not be woken for work that is about to come.
//
// For example, an alarm wakes a PC for a nightly job with two stages. The PC finishes the first stage, while a NAS still works on it. Only
// the PC can run the second stage. If Wake-on-LAN can wake the PC, it may sleep until then. Otherwise it stays awake.

// shortestSleep is the least time until its alarm for which a woken machine goes back to sleep.
const shortestSleep = time.Minute

// RunIsNear reports whether one of the runs is so near that the machine should not sleep.
func RunIsNear(runs []task.Run, now time.Time) bool {
	return slices.ContainsFunc(runs, func(r task.Run) bool {
		untilDue := r.Due.Time().Sub(now)
		isTooLate := untilDue <= -RunPatience
		leavesTimeToSleep := untilDue >= AlarmLead+shortestSleep
		return !isTooLate && !leavesTimeToSleep
	})
}

// Done reports whether the cluster can do without a machine that lanjobs has woken. runs is the result of RunsFor.
func (w *Waking) Done(n *fsm.Node, runs []task.Run) bool {
	// The first case that applies decides.
	switch {
	case w.hasTasks(n), RunIsNear(runs, w.Wall):
		return false
	case w.mustSleepLast(n), w.isVoteNeeded(n):
		return false
	case LeftAlone(n, w.Wall) != "", n.Yields():
		return true // the reasons below do not count for a machine that lanjobs must leave to its owner
	case w.hasMissingFile(n):
		return false
	case !TakesPackets(n) && w.isNeededLater(n):
		return false // the leader could not wake it for that work
	}
	return !w.wouldBeWokenAgain(n)
}

func (w *Waking) hasTasks(n *fsm.Node) bool { return len(w.State.Leases.Of(n.Info.ID)) > 0 }

// mustSleepLast reports whether n is the leader, and another woken machine is about to sleep. If both fell asleep together, they could hand
// the vote to each other.
func (w *Waking) mustSleepLast(n *fsm.Node) bool {
	isAboutToSleep := func(other *fsm.Node) bool {
		isWoken := other.Online && other.Wake.Woken
		return other.Info.ID != w.Self && isWoken && !w.hasTasks(other)
	}
	return n.Info.ID == w.Self && slices.ContainsFunc(w.State.Nodes.All(), isAboutToSleep)
}

// isVoteNeeded reports whether the cluster needs a leader now, and n has a vote that no awake machine could take over.
func (w *Waking) isVoteNeeded(n *fsm.Node) bool {
	isVoter := slices.Contains(w.Voters, n.Info.ID)
	return isVoter && !w.othersCanVote(n.Info.ID) && w.needsLeader()
}

// wouldBeWokenAgain reports whether more waiting shards can start while n is awake than while it sleeps.
func (w *Waking) wouldBeWokenAgain(n *fsm.Node) bool {
	stored := w.State.Nodes.Get(n.Info.ID)
	whileAwake := w.couldStart([]*fsm.Node{stored}, nil)
	whileAsleep := w.couldStart(nil, stored)
	return whileAwake > whileAsleep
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

// isNeededLater reports whether a job that makes progress has a later stage or a retry that depends on n.
func (w *Waking) isNeededLater(n *fsm.Node) bool {
	for j := range w.liveJobs() {
		isUnderWay := j.Active() != 0 || slices.ContainsFunc(j.Stages, waitsForRetry)
		if !isUnderWay || w.starved(j) {
			continue
		}
		for i, st := range j.Stages {
			startsLater := st.State == task.StageWaiting || waitsForRetry(st)
			if startsLater && w.stageDependsOn(n, j, &j.Spec.Stages[i]) {
				return true
			}
		}
	}
	return false
}

// stageDependsOn reports whether n can run a stage, and no machine that stays awake anyway could run it instead.
func (w *Waking) stageDependsOn(n *fsm.Node, j *fsm.Job, stage *task.StageSpec) bool {
	if !w.FitsIfAwake(n, j.Queue(), stage) {
		return false
	}
	if stage.Broadcast {
		return true // each machine runs its own shard
	}
	canRunInstead := func(other *fsm.Node) bool {
		staysAwake := w.runsFreely(other) && !other.Wake.Woken
		return other.Info.ID != n.Info.ID && staysAwake && w.FitsIfAwake(other, j.Queue(), stage)
	}
	return !slices.ContainsFunc(w.State.Nodes.All(), canRunInstead)
}
