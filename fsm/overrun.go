package fsm

import (
	"slices"

	"lanjobs/task"
)

// namingOverruns is the feature of Share.Overrun.
var namingOverruns = task.Feature{Level: 13}

// Overrun is an attempt that has used far more memory than its stage has reserved. Most machines do not enforce that limit.
type Overrun struct {
	Shard   int
	PeakMB  int
	LimitMB int // resources.memory when the attempt ended; an update may have changed it since
}

// noteOverrun keeps the largest overrun of a machine in its share.
func (e shardEdit) noteOverrun(s *Share, peakMB int) {
	limitMB := e.spec.Resources.MemoryMB
	isLargest := peakMB > s.Overrun.PeakMB
	if isLargest && task.OverrunsMemory(peakMB, limitMB) && e.s.Nodes.allHave(namingOverruns) {
		s.Overrun = Overrun{Shard: e.k, PeakMB: peakMB, LimitMB: limitMB}
	}
}

// Overrun returns the largest overrun of the stage, and whether it has any.
func (st *Stage) Overrun() (largest Overrun, found bool) {
	for _, s := range st.Shares {
		if s.Overrun.PeakMB > largest.PeakMB {
			largest = s.Overrun
		}
	}
	return largest, largest.PeakMB > 0
}

func (j *Job) storesOverrun() bool {
	hasOverrun := func(s Share) bool { return s.Overrun != Overrun{} }
	return slices.ContainsFunc(j.Stages, func(st Stage) bool { return slices.ContainsFunc(st.Shares, hasOverrun) })
}
