package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file lets a cleanup with undoes go before all other work, because a service may be down until it has run. See "a cleanup goes first" in
// cli/tests/rules/LAWS.md.

// rank orders stages. It is the priority of their job, or cleanupRank.
type rank int

const cleanupRank rank = task.MaxPriority + 1

func (p *placer) rankOf(j *fsm.Job, stage int) rank {
	if j.Undoes(stage) && p.cleanupMayPass(j) {
		return cleanupRank
	}
	return rank(j.Priority)
}

// maxBegun is how many begun jobs are compared with a cleanup.
const maxBegun = 512

// cleanupMayPass reports whether the cleanups of a job may go first. They keep the job's priority while they could take back what another job
// relies on: one backup must not start the service that a second one has yet to copy.
func (p *placer) cleanupMayPass(j *fsm.Job) bool {
	mayPass, isKnown := p.passing[j]
	if isKnown {
		return mayPass
	}
	mayPass = true
	compared := 0
	for begun := range p.State.EachBegun {
		compared++
		if !mayPass || begun.Priority < j.Priority || compared > maxBegun {
			break
		}
		mayPass = begun == j || !p.isAheadInLock(begun, j) && !waitsAtSamePreparation(begun, j)
	}
	if p.passing == nil {
		p.passing = map[*fsm.Job]bool{}
	}
	p.passing[j] = mayPass
	return mayPass
}

// isAheadInLock reports whether a begun job of at least j's priority shares a lock with j, and may get it before j. With --per-machine 1,
// jobs of one priority take turns, so a younger one may be next too.
func (p *placer) isAheadInLock(begun, j *fsm.Job) bool {
	if begun.Queue() != j.Queue() || begun.Spec.IsLauncher() {
		return false
	}
	q := p.State.Queues.Get(j.Queue())
	mayBeNext := begun.Priority > j.Priority || begun.Seq < j.Seq || q.Max != 1
	isOpenWork := func(stage int) bool { return begun.Stages[stage].State == task.StageOpen && !begun.Undoes(stage) }
	return q.IsLock() && mayBeNext && hasStage(begun, isOpenWork)
}

// waitsAtSamePreparation reports whether a begun job has prepared a machine that j has prepared too, and waits to start its work.
func waitsAtSamePreparation(begun, j *fsm.Job) bool {
	isWaitingWork := func(stage int) bool { return begun.Grantable(stage) > 0 && !begun.Undoes(stage) }
	if !hasStage(begun, isWaitingWork) {
		return false
	}
	return slices.ContainsFunc(preparedMachines(begun), func(node int32) bool { return slices.Contains(preparedMachines(j), node) })
}

// maxPrepared is how many shards of a preparation are looked at. A broadcast has one for each machine.
const maxPrepared = 128

// preparedMachines returns the machines on which a job has made a preparation that it has not taken back.
func preparedMachines(j *fsm.Job) (nodes []int32) {
	for cleanup := range j.Stages {
		if j.Stages[cleanup].State.Done() {
			continue
		}
		for _, name := range j.Spec.Stages[cleanup].Undoes {
			st := &j.Stages[j.Spec.Stage(name)]
			for k := range min(st.Len(), maxPrepared) {
				if sh := st.At(k); sh.Tries > 0 && !slices.Contains(nodes, sh.Node) {
					nodes = append(nodes, sh.Node)
				}
			}
		}
	}
	return nodes
}

func hasStage(j *fsm.Job, is func(stage int) bool) bool {
	for stage := range j.Stages {
		if is(stage) {
			return true
		}
	}
	return false
}

// urgentCleanups returns up to maxHead jobs that have a ready shard of cleanupRank.
func (p *placer) urgentCleanups() (jobs []*fsm.Job) {
	for j := range p.State.EachUndoing {
		if len(jobs) == maxHead {
			break
		}
		if p.cleanupMayPass(j) {
			jobs = append(jobs, j)
		}
	}
	return jobs
}

// placeCleanups grants the shards of cleanupRank. They share the slots like jobs of one priority.
func (p *placer) placeCleanups() {
	p.cleanups = p.urgentCleanups()
	p.pass = passCleanups
	for _, j := range p.cleanups {
		p.sharing.Push(new(p.begin(j)))
	}
	p.share()
	p.pass = passOthers
}

// pass says which stages Place is granting.
type pass uint8

const (
	passOthers pass = iota
	passSlotless
	passCleanups
)

// passOf returns the pass that grants the current stage of a cursor.
func (p *placer) passOf(c *cursor) pass {
	switch {
	case c.spec().Resources.NoSlot:
		return passSlotless
	case c.job.Undoes(c.stage) && slices.Contains(p.cleanups, c.job):
		return passCleanups
	}
	return passOthers
}
