package fsm

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file decides where an exec (task/exec.go) may start. An exec is a job that runs one command beside a running task, its target. Execs are
// left out of their queue's jobIndex, so they take no part in the order of jobs.

// Execs returns the sequence numbers of the unfinished execs, oldest first. The caller must not change the list.
func (js *Jobs) Execs() []int { return js.execs }

// specialListOf returns a pointer to the list that tracks j while it is unfinished: Jobs.execs for an exec, Jobs.slotless for a job with a stage
// that needs no slot, and nil for an ordinary job.
func (js *Jobs) specialListOf(j *Job) *[]int {
	switch {
	case j.Spec.IsExec():
		return &js.execs
	case j.Spec.HasSlotless():
		return &js.slotless
	}
	return nil
}

// NodeForExec returns the machine that runs the exec's target task, or an error if the exec cannot start there now. A drain does not prevent the
// start, because the exec ends with its target. The rules of the machine's owner do.
func (s *State) NodeForExec(spec *Spec) (*Node, *task.Problem) {
	target := s.Leases.Get(spec.Target)
	if target == nil {
		return nil, problemf(task.ErrConflict, "", "the task no longer runs")
	}
	n := s.Nodes.Get(target.Node)
	name, queue := n.Name(), s.Jobs.BySeq(target.Seq).Queue()
	look := "More: " + paste.Command("lanjobs node show %s", name)
	switch {
	case n.Asleep():
		return nil, problemf(task.ErrConflict, look, "the task's machine %s is asleep", name)
	case !n.Online:
		return nil, problemf(task.ErrConflict, look, "the task's machine %s does not answer", name)
	case n.Yields():
		return nil, problemf(task.ErrConflict, look, "the task's machine %s yields to its owner, and starts no command until that ends", name)
	case slices.Contains(n.Info.Refuses, queue):
		return nil, problemf(task.ErrConflict, look, "the task's machine %s now refuses the task's queue %s", name, queue)
	case s.Leases.Booked(target.Node).Slotless >= task.MaxSlotless:
		return nil, problemf(task.ErrConflict, look, "the task's machine %s already runs %d tasks without a slot, which is the limit", name, task.MaxSlotless)
	}
	return n, nil
}

// checkExec returns an error if spec is an exec that cannot start now. It also returns one if the exec is anything but a single task that reserves
// nothing and runs once, because no limits apply to execs. It returns nil for other jobs.
func (s *State) checkExec(spec *Spec) *task.Problem {
	if !spec.IsExec() {
		return nil
	}
	st := &spec.Stages[0]
	isOneTask := len(spec.Stages) == 1 && st.Shards == 1 && len(st.Items) == 0 && st.Range == nil && !hasDynamicShards(st)
	booksNothing := st.Resources == task.Resources{NoSlot: true}
	startsOnceAndSoon := st.StartsOnce() && st.Retry.Attempts == 1 && spec.StartWithin > 0 && spec.Schedule == nil
	if !isOneTask || !booksNothing || !startsOnceAndSoon {
		return problemf(task.ErrInvalid, "Use: "+paste.Command("lanjobs exec JOB -- COMMAND"), "a job with a target must be one task that books nothing and starts once")
	}
	_, problem := s.NodeForExec(spec)
	return problem
}

// isExecFor reports whether a job is an exec that can start on a node now.
func (s *State) isExecFor(j *Job, node task.NodeID) bool {
	if j == nil || !j.Spec.IsExec() {
		return false
	}
	n, problem := s.NodeForExec(j.Spec)
	return problem == nil && n.Info.ID == node
}

// refuseExecRetry returns the error for a retry of an exec, and nil for any other job.
func refuseExecRetry(j *Job) *task.Problem {
	if !j.Spec.IsExec() {
		return nil
	}
	return problemf(task.ErrConflict, "To run its command again: "+paste.Command("lanjobs exec JOB -- COMMAND"), "job %s is an exec, which runs only once", j.ID)
}

// Retriable returns how many failed shards of the job a retry could run again. It is 0 for an exec, which keeps execs out of all lists and counts
// of failures.
func (j *Job) Retriable() int {
	if j.Spec.IsExec() {
		return 0
	}
	return j.Dead()
}
