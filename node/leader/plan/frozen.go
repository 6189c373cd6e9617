package plan

import "slices"

// This file keeps work from frozen machines, which would need thirty times as long for it. A shard rather waits for a full machine.

// setFrozenAside takes the frozen machines out of the candidates, unless no other machine can run the stage.
func (f *machineSet) setFrozenAside() {
	isFrozen := func(m candidate) bool { return m.frozen }
	if !slices.ContainsFunc(f.candidates, isFrozen) {
		return
	}
	standsIn := func(m candidate) bool { return !m.frozen && !m.stopped }
	if slices.ContainsFunc(f.candidates, standsIn) || slices.ContainsFunc(f.expected, standsIn) {
		f.withFrozen = slices.Clone(f.candidates)
		f.candidates = slices.DeleteFunc(f.candidates, isFrozen)
	}
}

// machinesForRetry returns the eligible machines of the stage, and adds the frozen ones if the current shard has ruled out all others.
func (rs *readyStage) machinesForRetry() *machineSet {
	if rs.eligible.withFrozen == nil {
		return rs.eligible
	}
	mayRetry := func(m candidate) bool { return !mustAvoid(rs.job, rs.stage, rs.history(), m.id) }
	if slices.ContainsFunc(rs.withBestFiles(rs.eligible).candidates, mayRetry) {
		return rs.eligible
	}
	return &machineSet{need: rs.eligible.need, candidates: rs.eligible.withFrozen, expected: rs.eligible.expected}
}
