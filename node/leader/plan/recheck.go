package plan

import (
	"maps"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file keeps a job from waiting for a record in Lacks that is older than the job. The user may have installed the program or mounted
// the share in between. Such a record still chooses between machines, because asking again can take long, as for a share that hangs.

// NoteNewJob marks the records about what a job needs. The job has just been submitted or retried.
func (l Lacks) NoteNewJob(j *fsm.Job) {
	for key, lack := range l {
		needsIt := func(spec task.StageSpec) bool { return slices.Contains(spec.MachineNeeds(), key.what) }
		if slices.ContainsFunc(j.Spec.Stages, needsIt) {
			lack.newerJob = j.ID
			l[key] = lack
		}
	}
}

// Recheck deletes the marked records if their job has no machine left, so that these machines are asked again. Each answer makes a record
// without a mark. A machine that sleeps is not woken for the question.
func (l Lacks) Recheck(v *View) {
	blocking := map[task.JobID][]task.Need{}
	for _, lack := range l {
		_, known := blocking[lack.newerJob]
		if j := v.State.Jobs.Get(lack.newerJob); j != nil && !known {
			blocking[j.ID] = v.needsWithoutMachine(j)
		}
	}
	maps.DeleteFunc(l, func(key lackKey, lack Lack) bool {
		n := v.State.Nodes.Get(key.node)
		return n != nil && n.Online && slices.Contains(blocking[lack.newerJob], key.what)
	})
}

// needsWithoutMachine returns the needs of those open stages of a job that no machine can run. In a broadcast, no machine can
// stand in for another.
func (v *View) needsWithoutMachine(j *fsm.Job) (needs []task.Need) {
	for stage := range j.Stages {
		if j.Stages[stage].State != task.StageOpen {
			continue
		}
		spec := &j.Spec.Stages[stage]
		canRunIt := func(m *member) bool { return v.canWork(j, stage, m) }
		if spec.Broadcast || !slices.ContainsFunc(v.members(), canRunIt) {
			needs = append(needs, spec.MachineNeeds()...)
		}
	}
	return needs
}
