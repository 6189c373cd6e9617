package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file says why a machine that meets the requirements of a stage gets none of its shards, or only a few. View.restrictions is the
// entry point for Place and for Explain, and lists the rules.

// Restriction is what one rule has found against a machine in a stage. The zero value means that no rule applies.
type Restriction struct {
	kind    Kind
	until   task.Instant // when an exclusion ends by the cluster clock, or 0
	most    int          // of a limit: how many shards the machine may run at once
	refused bool         // Lack is a refusal, and no other rule excludes the machine

	Lack   Lack       // KindLacks, KindOverloaded: what was missing on the machine
	Setup  *fsm.Setup // KindSetup: how the script has failed
	Failed int        // KindOnlyFailed, KindFailureStreak: how many attempts have failed
}

// stageOnMachine is what a rule judges.
type stageOnMachine struct {
	*View
	job   *fsm.Job
	stage int
	node  task.NodeID
}

// restrictions returns why a machine gets no shard of a stage now, and the tightest limit that failures have set for it.
func (v *View) restrictions(j *fsm.Job, stage int, node task.NodeID) (exclusion, limit Restriction) {
	if st := &j.Stages[stage]; len(st.Setups)+len(st.Failures)+len(v.Lacks) == 0 {
		return exclusion, limit // no rule has a record to read
	}
	s := stageOnMachine{v, j, stage, node}
	onTrial := s.probation()
	// The first rule that applies gives the reason. A refusal is the last, because a stage may ignore it (View.mayAsk).
	exclusion = firstOf(s.setupHasFailed(), s.hasFartherFiles(), s.failedForLack(), s.isPaused(onTrial), s.hasRefused())
	if onTrial.active { // after each pause, a broken machine would otherwise fail a shard in every slot
		return exclusion, Restriction{kind: KindProbation, most: 1}
	}
	return exclusion, restrictionFor(KindOverloaded, v.Lacks.inStage(j, stage, node, lackOverloaded))
}

// cannotStart reports whether a machine is excluded from a stage even if no other is better off.
func (v *View) cannotStart(j *fsm.Job, stage int, node task.NodeID) bool {
	s := stageOnMachine{v, j, stage, node}
	return firstOf(s.setupHasFailed(), s.hasFartherFiles(), s.hasRefused()).kind != ""
}

// firstOf returns the first result of a rule that applies.
func firstOf(results ...Restriction) Restriction {
	for i := range results {
		if results[i].kind != "" {
			return results[i]
		}
	}
	return Restriction{}
}

// setupHasFailed keeps a machine from running a failing script again for each shard.
func (s stageOnMachine) setupHasFailed() Restriction {
	setup := s.failedSetup(s.job, s.stage, s.node)
	if setup == nil {
		return Restriction{}
	}
	return Restriction{kind: KindSetup, until: setup.Due, Setup: setup}
}

// hasFartherFiles keeps work from running on other files than the preferred ones, while a machine may have those.
func (s stageOnMachine) hasFartherFiles() Restriction {
	return restrictionFor(KindLacks, s.outdone(s.job, s.stage, wholeStage, s.node))
}

// failedForLack keeps each shard from first failing on the machine that lacks the program, share or device.
func (s stageOnMachine) failedForLack() Restriction {
	lack := s.Lacks.inStage(s.job, s.stage, s.node, lackFailed)
	if lack == nil || s.job.Spec.Stages[s.stage].Broadcast || !slices.ContainsFunc(s.members(), s.mayDoBetter) {
		return Restriction{}
	}
	return restrictionFor(KindLacks, lack)
}

// isPaused keeps a broken machine, which is always free, from using up the list.
func (s stageOnMachine) isPaused(p probation) Restriction {
	st := &s.job.Stages[s.stage]
	switch {
	case p.pausedUntil <= s.Now:
		return Restriction{}
	case onlyFailed(st, s.node):
		return Restriction{kind: KindOnlyFailed, until: p.pausedUntil, Failed: st.FailuresOn(s.node).OfTask}
	}
	return Restriction{kind: KindFailureStreak, until: p.pausedUntil, Failed: st.FailuresOn(s.node).Streak.Shards}
}

// hasRefused keeps a machine from getting the same shard at once, and giving it back again.
func (s stageOnMachine) hasRefused() Restriction {
	lack := later(s.Lacks.inStage(s.job, s.stage, s.node, lackUnmet), s.Lacks.of(&s.job.Spec.Stages[s.stage], s.node))
	r := restrictionFor(KindLacks, lack)
	r.refused = lack != nil
	return r
}

// restrictionFor returns the result of a rule that applies if there is a lack.
func restrictionFor(kind Kind, lack *Lack) Restriction {
	if lack == nil {
		return Restriction{}
	}
	return Restriction{kind: kind, most: lack.most, Lack: *lack}
}

// mayDoBetter reports whether the stage should be left to another machine, after this one has failed for a lack.
func (s stageOnMachine) mayDoBetter(other *member) bool {
	failsToo := s.Lacks.inStage(s.job, s.stage, other.id, lackFailed) != nil || keepsFailing(&s.job.Stages[s.stage], other.id)
	if failsToo {
		return false
	}
	return s.canWork(s.job, s.stage, other) || s.worthWaitingFor(s.job, s.stage, other, s.node)
}

// canWork reports whether a machine could run shards of a stage now, if nothing is wrong with it and it is not full.
func (v *View) canWork(j *fsm.Job, stage int, m *member) bool {
	spec := &j.Spec.Stages[stage]
	kind := v.judgeStage(j.Queue(), spec, v.fitting(j.Queue(), spec, nil), m)
	return kind.canWorkSoon() && m.info.Slots > 0 && !v.cannotStart(j, stage, m.id)
}

// maxSuccessLooks is how many shards worthWaitingFor reads.
const maxSuccessLooks = 4096

// worthWaitingFor reports whether shards of a stage have succeeded on a machine, and none on the node that has failed. The stage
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
