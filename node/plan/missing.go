package plan

import (
	"maps"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file handles the exit codes that mean task.ExitMissing. Such a code does not say whether the machine lacks a program or the shard
// names one that does not exist. So the shard tries each machine that may run it, and only the last of these attempts counts. A machine
// that it has tried gets no more of the stage, unless the shard fails in the end or no other machine is better off.

// MissingFor is how long a machine on which a program was missing is left out of a stage. Somebody may install the program meanwhile.
const MissingFor = 10 * time.Minute

// othersMayTry reports whether the shard of a lease has another machine left on which it has lacked nothing.
func (v *View) othersMayTry(j *fsm.Job, l *fsm.Lease) bool {
	stage, sh := l.Ref.Stage, j.Shard(l.Ref.Stage, l.Ref.Shard)
	if j.Spec.Stages[stage].Broadcast {
		return false
	}
	return slices.ContainsFunc(v.members(), func(m *member) bool {
		lacked := func(a task.AttemptRecord) bool { return a.Node == m.id && lackedForItself(a) }
		if m.id == l.Node || slices.ContainsFunc(sh.History(), lacked) {
			return false
		}
		// The history of a very large job forgets machines, so the shard could go round them for ever.
		return v.canWork(j, stage, m) && sh.Tries <= task.MaxHistory || v.worthWaitingFor(j, stage, m, l.Node)
	})
}

// lackedForItself reports whether an attempt has lacked something that other shards of its stage may not need.
func lackedForItself(a task.AttemptRecord) bool {
	lacks := a.Outcome.Lacks.Kind
	return lacks == task.NeedFile || lacks == task.NeedProgram && a.Outcome.End != task.EndUnmet
}

// missedProgram returns the record of a missing program for which a machine gets no shard of a stage now, or nil.
func (v *View) missedProgram(j *fsm.Job, stage int, node task.NodeID) *Lack {
	missed := func(node task.NodeID) *Lack { return v.Lacks.get(stageLack(j, stage, node, task.NeedProgram)) }
	better := func(m *member) bool {
		return missed(m.id) == nil && (v.canWork(j, stage, m) || v.worthWaitingFor(j, stage, m, node))
	}
	if lack := missed(node); lack != nil && slices.ContainsFunc(v.members(), better) {
		return lack
	}
	return nil
}

// canWork reports whether a machine could run shards of a stage now, if it has the program and is not full.
func (v *View) canWork(j *fsm.Job, stage int, m *member) bool {
	spec := &j.Spec.Stages[stage]
	kind := v.judgeStage(j.Queue(), spec, v.fitting(j.Queue(), spec, nil), m)
	barred := v.failedSetup(j, stage, m.id) != nil || v.Lacks.get(stageLack(j, stage, m.id, task.NeedFile)) != nil
	return (kind == "" || kind == KindUnheard) && m.info.Slots > 0 && !barred
}

// maxSuccessLooks is how many shards worthWaitingFor reads.
const maxSuccessLooks = 4096

// worthWaitingFor reports whether shards of a stage have succeeded on a machine, and none on the node that has missed a program. The stage
// then waits for that machine even while it is away, because the node would fail all that is left.
func (v *View) worthWaitingFor(j *fsm.Job, stage int, m *member, node task.NodeID) (worth bool) {
	st := &j.Stages[stage]
	for k := range min(st.Len(), maxSuccessLooks) {
		if sh := st.At(k); sh.State == task.ShardSucceeded && sh.Skipped() == "" {
			on := v.State.Nodes.At(sh.Node).Info.ID
			if on == node {
				return false
			}
			worth = worth || on == m.id
		}
	}
	return worth
}

// Acquit deletes the records about stages that have ended, and those of programs whose shard has failed wherever it ran.
func (l Lacks) Acquit(s *fsm.State) {
	maps.DeleteFunc(l, func(key lackKey, lack Lack) bool {
		if key.stage == (stageKey{}) {
			return false
		}
		j := s.Jobs.Get(key.stage.job)
		if j == nil || j.Stages[key.stage.stage].State.Done() {
			return true
		}
		sh := j.Shard(key.stage.stage, lack.shard)
		return key.what.Kind == task.NeedProgram && (sh == nil || sh.State == task.ShardFailed)
	})
}
