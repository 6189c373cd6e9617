package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file says why a machine that meets the requirements of a stage gets none of its shards, or only a few. View.restrictions is the
// entry point for Place and for Explain, and the table in init has the rules.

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

// effect is what a rule does to a machine.
type effect uint8

const (
	// unable excludes the machine, and tells the rules for other machines that it cannot take their work.
	unable effect = iota
	// avoided excludes the machine while another may do better.
	avoided
	// limited lets the machine run only some shards at once.
	limited
)

// rule is one reason for a Restriction.
type rule struct {
	effect effect
	check  func(stageOnMachine) (r Restriction, applies bool)
}

// rules is set by init, because some rules ask whether other machines are unable. Go refuses such a cycle in a declaration.
var rules []rule

func init() {
	// The first rule that excludes a machine gives the reason. Each comment names the record that the rule reads, and what would go wrong
	// without the rule.
	rules = []rule{
		// Stage.Setups. The machine would run a failing script again for each shard.
		{unable, stageOnMachine.setupHasFailed},
		// Lacks. The work would run on other files than the preferred ones, although a machine may have those.
		{unable, stageOnMachine.hasFartherFiles},
		// Lacks. Each shard would first fail on the machine that lacks the program, share or device.
		{avoided, stageOnMachine.failedForLack},
		// Stage.Failures. A broken machine is always free, and would use up the list.
		{avoided, stageOnMachine.isPaused},
		// Lacks. The machine would get the same shard at once, and give it back again. This is the last exclusion, because a stage
		// may ignore it (View.mayAsk).
		{unable, stageOnMachine.hasRefused},
		// Lacks. The machine would run out of memory, disk space or processes again.
		{limited, stageOnMachine.wasOverloaded},
		// Stage.Failures. After each pause, a broken machine would fail a shard in every slot.
		{limited, stageOnMachine.isOnProbation},
	}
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
	for _, rule := range rules {
		if rule.effect != limited && exclusion.kind != "" {
			continue
		}
		r, applies := rule.check(stageOnMachine{v, j, stage, node})
		switch {
		case !applies:
		case rule.effect != limited:
			exclusion = r
		case limit.kind == "" || r.most <= limit.most:
			limit = r
		}
	}
	return exclusion, limit
}

// cannotStart reports whether a machine is excluded from a stage even if no other is better off.
func (v *View) cannotStart(j *fsm.Job, stage int, node task.NodeID) bool {
	for _, rule := range rules {
		if rule.effect != unable {
			continue
		}
		if _, applies := rule.check(stageOnMachine{v, j, stage, node}); applies {
			return true
		}
	}
	return false
}

func (s stageOnMachine) setupHasFailed() (Restriction, bool) {
	setup := s.failedSetup(s.job, s.stage, s.node)
	if setup == nil {
		return Restriction{}, false
	}
	return Restriction{kind: KindSetup, until: setup.Due, Setup: setup}, true
}

func (s stageOnMachine) hasRefused() (Restriction, bool) {
	lack := later(s.Lacks.inStage(s.job, s.stage, s.node, lackUnmet), s.Lacks.of(&s.job.Spec.Stages[s.stage], s.node))
	r, applies := restrictionFor(KindLacks, lack)
	r.refused = true
	return r, applies
}

func (s stageOnMachine) hasFartherFiles() (Restriction, bool) {
	return restrictionFor(KindLacks, s.outdone(s.job, s.stage, wholeStage, s.node))
}

func (s stageOnMachine) failedForLack() (Restriction, bool) {
	lack := s.Lacks.inStage(s.job, s.stage, s.node, lackFailed)
	if lack == nil || s.job.Spec.Stages[s.stage].Broadcast || !slices.ContainsFunc(s.members(), s.mayDoBetter) {
		return Restriction{}, false
	}
	return restrictionFor(KindLacks, lack)
}

func (s stageOnMachine) isPaused() (Restriction, bool) {
	st, until := &s.job.Stages[s.stage], s.probation().pausedUntil
	if onlyFailed(st, s.node) {
		return Restriction{kind: KindOnlyFailed, until: until, Failed: st.FailuresOn(s.node).OfTask}, until > s.Now
	}
	return Restriction{kind: KindFailureStreak, until: until, Failed: st.FailuresOn(s.node).Streak.Shards}, until > s.Now
}

func (s stageOnMachine) wasOverloaded() (Restriction, bool) {
	return restrictionFor(KindOverloaded, s.Lacks.inStage(s.job, s.stage, s.node, lackOverloaded))
}

func (s stageOnMachine) isOnProbation() (Restriction, bool) {
	return Restriction{kind: KindProbation, most: 1}, s.probation().active
}

// restrictionFor returns the result of a rule that applies if there is a lack.
func restrictionFor(kind Kind, lack *Lack) (Restriction, bool) {
	if lack == nil {
		return Restriction{}, false
	}
	return Restriction{kind: kind, most: lack.most, Lack: *lack}, true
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
