package plan

import (
	"math"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file distinguishes a broken machine from bad items, by the counts of successes and failures in a stage. A trackRecord holds the result.

const (
	// minFailures is how often a machine must fail before bad items are no longer taken for the cause.
	minFailures = 3
	// unlikely is the probability below which failures are no longer taken for chance.
	unlikely = 0.01
)

// onlyFailed reports whether tasks of a stage have failed on a machine, and none has succeeded there.
func onlyFailed(st *fsm.Stage, node task.NodeID) bool {
	return st.FailuresOn(node).OfTask > 0 && st.ShareOf(node).Succeeded == 0
}

// Broken reports whether a machine has only failed in a stage, and more often than the failures on working machines can explain.
func Broken(st *fsm.Stage, node task.NodeID) bool {
	var succeeded, failed int
	for _, s := range st.Shares {
		if s.Succeeded > 0 {
			succeeded += s.Succeeded
			failed += st.FailuresOn(s.Node).OfTask
		}
	}
	here := st.FailuresOn(node).OfTask
	if succeeded == 0 || here < minFailures || !onlyFailed(st, node) {
		return false
	}
	return math.Pow(float64(failed)/float64(failed+succeeded), float64(here)) < unlikely
}

// FailsAlone reports whether the user should hear of a machine's failures: it is Broken, or the stage has ended with failures on it alone.
func FailsAlone(st *fsm.Stage, node task.NodeID) bool {
	alone := st.State.Done() && len(st.Failures) == 1 && st.Counts[task.ShardSucceeded] > 0
	failedRepeatedly := onlyFailed(st, node) && st.FailuresOn(node).OfTask > 1
	return Broken(st, node) || alone && failedRepeatedly
}

// onFailureStreak reports whether a machine that has succeeded in a stage has since failed more shards than scattered bad items can explain.
func onFailureStreak(st *fsm.Stage, node task.NodeID) bool {
	inARow := st.FailuresOn(node).Streak.Shards
	if inARow < minFailures || st.ShareOf(node).Succeeded == 0 {
		return false
	}
	var succeeded, scattered float64
	for _, s := range st.Shares {
		if f := st.FailuresOn(s.Node); s.Succeeded > 0 {
			succeeded += float64(s.Succeeded)
			scattered += float64(f.OfTask - f.Streak.Shards)
		}
	}
	// A streak could have begun after any success.
	return succeeded*math.Pow(scattered/(scattered+succeeded), float64(inARow)) < unlikely
}

// StoppedWorking reports whether a machine has gone on failing after a pause, while shards have succeeded on another.
func StoppedWorking(st *fsm.Stage, node task.NodeID) bool {
	f := st.FailuresOn(node)
	if !onFailureStreak(st, node) || f.Streak.Shards == minFailures || f.Last.Sub(f.Streak.Since) < firstPause {
		return false
	}
	for _, s := range st.Shares {
		if s.Succeeded > 0 && s.Ended > f.Last && st.FailuresOn(s.Node).Streak.Shards == 0 {
			return true
		}
	}
	return false
}
