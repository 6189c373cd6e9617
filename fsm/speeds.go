package fsm

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/policy/speed"
)

// This file stores measurements: the speeds that the leader has learned, and each machine's resource usage in a stage.

// NoteSpeeds stores what the leader has learned about the speed of machines, links and stages. Apply never reads these numbers.
type NoteSpeeds struct{ News speed.Book }

func (c *NoteSpeeds) apply(s *State) Result {
	s.Speeds = s.Speeds.With(c.News)
	return Result{}
}

// SpeedKey returns the key of a stage in State.Speeds.
func (sp *Spec) SpeedKey(stage int) speed.Key { return sp.speedKeys[stage] }

// Share accumulates the resource usage of a stage's attempts on one machine, whether or not they succeeded.
type Share struct {
	Node               task.NodeID
	Succeeded          int
	Run, CPU, Transfer task.Millis
	PeakMB             int          // the highest peak memory of an attempt
	Ended              task.Instant // when the last attempt ended
	SumMB              int64        // the sum of the peak memory of the successful attempts

	Overrun Overrun `wire:"later"` // the attempt with the highest peak, among those far above their memory reservation
}

// shareWeight is the number of bytes counted for a Share.
const shareWeight = 64

// ShareOf returns the accumulated usage of the stage's attempts on a machine, or the zero value.
func (st *Stage) ShareOf(node task.NodeID) Share {
	if i := st.shareIndex(node); i >= 0 {
		return st.Shares[i]
	}
	return Share{}
}

// shareIndex returns the index of a machine's entry in Shares, or -1.
func (st *Stage) shareIndex(node task.NodeID) int {
	return slices.IndexFunc(st.Shares, func(s Share) bool { return s.Node == node })
}

// addUsage adds the resource usage of the attempt that ends now, with the outcome o, to its machine's Share of the stage.
func (e shardEdit) addUsage(u task.Usage, o task.Outcome) {
	if u == (task.Usage{}) {
		return
	}
	node := e.node().Info.ID
	if e.st.shareIndex(node) < 0 {
		e.st.Shares = append(e.st.Shares, Share{Node: node})
		e.addWeight(shareWeight)
	}
	s := &e.st.Shares[e.st.shareIndex(node)]
	if e.spec.Retry.Judge(o) == task.VerdictSucceeded {
		s.Succeeded++
		s.SumMB += int64(max(u.PeakMB, 0))
	}
	s.Run += clampDuration(u.Run)
	s.CPU += clampDuration(u.CPU)
	s.Transfer += clampDuration(u.Fetch.Took) + clampDuration(u.Save.Took)
	s.PeakMB = max(s.PeakMB, u.PeakMB)
	s.Ended = e.s.Clock
	e.noteOverrun(s, u.PeakMB)
}

// dropShares resets the usage statistics of a stage that starts over, so that its shards do not count twice. It also drops the failure counts of
// the machines that had successes, which would otherwise seem to have only failed.
func (e stageEdit) dropShares() {
	e.addWeight(-int64(len(e.st.Shares)) * shareWeight)
	e.setFailures(without(e.st.Failures, func(f Failures) bool { return e.st.ShareOf(f.Node).Succeeded > 0 }))
	e.st.Shares = nil
}

// hasUsageStats reports whether the stage stores per-machine usage, per-machine failures or a count of moves.
func (st *Stage) hasUsageStats() bool { return len(st.Shares)+len(st.Failures) > 0 || st.Moves > 0 }
