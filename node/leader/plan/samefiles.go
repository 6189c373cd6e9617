package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file handles placement.prefer_same_files. A machine whose files differ from the preferred ones gives its shard back, and reports the
// distance: how much they differ. It gets no work while another machine may have a smaller distance. Otherwise it gets the work at once, with
// a tolerance for its distance.

// filesKey identifies the files for which a distance was measured.
type filesKey struct {
	digest string // of the spec, because an update brings other files
	shard  int    // wholeStage unless the files depend on the item
}

const wholeStage = -1

// distanceKey returns the key under which Lacks stores how much a node's files differ, for a shard or for the whole stage.
func distanceKey(j *fsm.Job, stage, shard int, node task.NodeID) lackKey {
	if !j.Spec.Stages[stage].PrefersByItem() {
		shard = wholeStage
	}
	key := stageLack(j, stage, node, lackPreferred)
	key.files = filesKey{j.Spec.Digest, shard}
	return key
}

// noteDistance records how much the files of a machine differ. The record lasts until its shard or stage ends.
func (l Lacks) noteDistance(j *fsm.Job, lease *fsm.Lease, o *task.Outcome) {
	l[distanceKey(j, lease.Ref.Stage, lease.Ref.Shard, lease.Node)] = Lack{Until: forever, What: o.Lacks, Message: o.Message}
}

// outdated reports whether a measured distance no longer applies, because the job was updated or the shard is done.
func (k filesKey) outdated(j *fsm.Job, stage int) bool {
	if k.digest != j.Spec.Digest {
		return true
	}
	if k.shard == wholeStage {
		return false
	}
	sh := j.Shard(stage, k.shard)
	return sh == nil || sh.State.Done()
}

// Tolerance returns by how much the machine's files may differ from the preferred ones, for a lease that Place has just granted.
func (l Lacks) Tolerance(j *fsm.Job, lease *fsm.Lease) task.Tolerance {
	if !j.Spec.Stages[lease.Ref.Stage].PrefersFiles() {
		return task.Tolerance{}
	}
	return task.Tolerance{Distance: l[distanceKey(j, lease.Ref.Stage, lease.Ref.Shard, lease.Node)].What.Distance(), Since: j.Submitted}
}

// worseFiles returns the record of how a node's files differ from the preferred ones, if a shard (or the wholeStage) should wait for a machine
// whose files differ less. Otherwise it returns nil. A machine that has given nothing back counts as having the preferred files.
func (v *View) worseFiles(j *fsm.Job, stage, shard int, node task.NodeID) *Lack {
	if !j.Spec.Stages[stage].PrefersFiles() {
		return nil
	}
	own := v.Lacks.get(distanceKey(j, stage, shard, node))
	closer := func(m *member) bool {
		return v.Lacks[distanceKey(j, stage, shard, m.id)].What.Distance() < own.What.Distance() && v.waitsForItsFiles(j, stage, m)
	}
	if own != nil && slices.ContainsFunc(v.members(), closer) {
		return own
	}
	return nil
}

// withBestFiles returns f without the machines that have worse files than another machine for the current shard.
func (rs *readyStage) withBestFiles(f *machineSet) *machineSet {
	if len(f.candidates) == 0 || !rs.spec().PrefersByItem() {
		return f
	}
	v := f.candidates[0].view
	return f.excluding(func(node task.NodeID) bool { return v.worseFiles(rs.job, rs.stage, rs.shard, node) != nil })
}

// waitsForItsFiles reports whether a stage should wait for m instead of running on a machine with worse files. The stage waits for a machine that
// is away only if that machine's files are known to be good. Otherwise one closed laptop would stop every job.
func (v *View) waitsForItsFiles(j *fsm.Job, stage int, m *member) bool {
	spec, st := &j.Spec.Stages[stage], &j.Stages[stage]
	s := v.trackRecord(j, stage, m.id)
	if m.info.Slots == 0 || s.setupHasFailed() || s.ownRefusal != nil {
		return false
	}
	// If the files depend on the item, isExcludedForLack expects a machine with worse files to take over. If that machine waited for this one,
	// neither would run the shard.
	if s.failedFor != nil && (spec.PrefersByItem() || cannotRunStage(st, m.id, s.failedFor.What)) {
		return false
	}
	hasOriginals := m.info.Name == spec.SameFiles.Home || slices.Contains(spec.SameFiles.Sharing, m.info.Name)
	kind := v.judgeStage(j.Queue(), spec, v.newMachineSet(j.Queue(), spec, nil), m)
	if kind == "" && s.sharedRefusal != nil {
		kind = KindLacks
	}
	switch kind {
	case "", KindUnheard:
		justLeft := m.quiet && len(v.State.Leases.Of(m.id)) == 0 // it counts as online for another minute
		return !justLeft || hasOriginals || v.hasStartedStage(j, stage, m.id)
	case KindAsleep, KindSilent, KindUnstable, KindDisk:
		return hasOriginals || v.hasStartedStage(j, stage, m.id)
	case KindDraining, KindYields, KindLacks:
		return v.hasStartedStage(j, stage, m.id)
	}
	return false
}

// idleForFiles reports whether all machines that have succeeded in a stage are idle in it, and have worse files for some shard.
// since is when their last attempt ended. Such a shard may be waiting for a Broken machine. It must be tried there, because worse files could
// give a wrong result.
func (v *View) idleForFiles(j *fsm.Job, stage int) (since task.Instant, is bool) {
	if !j.Spec.Stages[stage].PrefersFiles() {
		return 0, false
	}
	for _, s := range j.Stages[stage].Shares {
		if s.Succeeded == 0 {
			continue
		}
		if v.running(j, stage, s.Node, 0) > 0 || !v.hasWorseFilesForAnyShard(j, stage, s.Node) {
			return 0, false
		}
		since = max(since, s.Ended)
	}
	return since, true
}

// hasWorseFilesForAnyShard reports whether a machine has worse files than another for any shard of a stage.
func (v *View) hasWorseFilesForAnyShard(j *fsm.Job, stage int, node task.NodeID) bool {
	for key := range v.Lacks {
		if key == distanceKey(j, stage, key.files.shard, node) && v.worseFiles(j, stage, key.files.shard, node) != nil {
			return true
		}
	}
	return false
}

// cannotRunStage reports whether a failure shows that a machine cannot run a stage at all, so that its files do not matter.
func cannotRunStage(st *fsm.Stage, node task.NodeID, lacked task.Need) bool {
	return lacked.Kind == task.NeedProgram && st.ShareOf(node).Succeeded == 0
}

// mayTryWithWorseFiles reports whether a failed attempt shows that its machine cannot run the stage, and a machine with worse files may still try
// the shard.
func (v *View) mayTryWithWorseFiles(j *fsm.Job, l *fsm.Lease, lacked task.Need) bool {
	stage, sh := l.Ref.Stage, j.Shard(l.Ref.Stage, l.Ref.Shard)
	mayTry := func(m *member) bool {
		ruledOut := func(a task.AttemptRecord) bool { return a.Node == m.id && rulesOut(a) }
		if m.id == l.Node || v.worseFiles(j, stage, wholeStage, m.id) == nil {
			return false
		}
		return v.waitsForItsFiles(j, stage, m) && !slices.ContainsFunc(sh.History(), ruledOut)
	}
	return cannotRunStage(&j.Stages[stage], l.Node, lacked) && !historyIsCut(sh) && slices.ContainsFunc(v.members(), mayTry)
}

// hasStartedStage reports whether a machine has started a task of a stage.
func (v *View) hasStartedStage(j *fsm.Job, stage int, node task.NodeID) bool {
	st := &j.Stages[stage]
	started := func(a task.AttemptRecord) bool {
		end := a.Outcome.End
		return a.Node == node && !end.GivenBack() && end != task.EndNotConfirmed && end != task.EndUnstarted
	}
	begun := st.ShareOf(node).Succeeded > 0 || v.running(j, stage, node, 0) > 0
	for k := 0; !begun && k < min(st.Len(), maxSuccessLooks); k++ {
		begun = slices.ContainsFunc(st.At(k).History(), started)
	}
	return begun
}
