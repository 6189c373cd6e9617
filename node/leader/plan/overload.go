package plan

import (
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file learns how many tasks of a stage fit a machine at once: from the memory of those that succeed, and from those that fail because
// the machine has run out of something.

// noteOverload lowers the number of tasks of a stage that a machine may run at once, after an attempt there has run out of memory, disk or another
// resource. The limit is stored in Lacks, and expires.
func (v *View) noteOverload(j *fsm.Job, l *fsm.Lease, u task.Usage, lack Lack, awake time.Duration) {
	key := stageLack(j, l.Ref.Stage, l.Node, lackOverloaded)
	lack.maxTasks = max(v.running(j, l.Ref.Stage, l.Node, 0)-1, 1)
	if lack.What.Kind == task.NeedMemory {
		lack.peakMB = u.PeakMB
	} else {
		lack.maxTasks = (lack.maxTasks + 1) / 2 // nothing says how much one task needs
	}
	if old := v.Lacks.get(key); old != nil {
		lack.maxTasks, lack.peakMB = min(lack.maxTasks, old.maxTasks), max(lack.peakMB, old.peakMB)
	}
	// The limit ends, because the cause may have been one large item or another program. It lasts at least ten times as long as the failed
	// attempt, so that another failure costs only a small part of the work.
	lack.Until = max(lack.Until, awake+10*u.Run.Duration())
	v.Lacks[key] = lack
}

// overload returns the concurrency limit that noteOverload has recorded for a stage on a node, or nil.
func (v *View) overload(j *fsm.Job, stage int, node task.NodeID) *Lack {
	return v.Lacks.inStage(j, stage, node, lackOverloaded)
}

// memoryNeed returns how many MiB a task of a stage is expected to use on a machine. It is 0 if that is unknown, or too little to matter.
func (m *member) memoryNeed(j *fsm.Job, stage int) int {
	need := usualPeak(&j.Stages[stage], m.id)
	if lack := m.view.overload(j, stage, m.id); lack != nil {
		need = max(need, lack.peakMB)
	}
	if m.info.MemoryMB == 0 || need < m.info.MemoryMB/max(4*m.info.Slots, 1) {
		return 0
	}
	return need
}

// unstatedMemoryNeed is memoryNeed, or 0 if the job file states the memory of its tasks.
func (m *member) unstatedMemoryNeed(j *fsm.Job, stage int) int {
	if j.Spec.Stages[stage].Resources.MemoryMB != 0 {
		return 0
	}
	return m.memoryNeed(j, stage)
}

// usualPeak returns the mean peak memory of a stage's successful attempts. It uses only those of the given machine if there are any, because
// many programs use more memory with more cores.
func usualPeak(st *fsm.Stage, node task.NodeID) int {
	var sum, count int64
	for _, s := range st.Shares {
		if s.Node == node && s.Succeeded > 0 {
			return int(s.SumMB / int64(s.Succeeded))
		}
		sum += s.SumMB
		count += int64(s.Succeeded)
	}
	return int(sum / max(count, 1))
}

// memoryFits reports whether the machine has memory for one more task. A task that would be alone may always try, since the need is an
// estimate.
func (m *member) memoryFits(needMB int) bool {
	return needMB == 0 || m.usedMB == 0 || m.usedMB+needMB <= m.usable(memory, m.info.MemoryMB)
}
