package fsm

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/clip"
)

// This file records what may have spoiled a job's work without making it fail.

// Warnings is the feature of Job.Warnings and RegisterNode.Rebooted.
var Warnings = task.Feature{Level: 9}

// Warning is something that has happened to a stage. A stage keeps the first of each kind, until a retry runs it again.
type Warning struct {
	Kind     WarningKind
	Stage    int
	Node     task.NodeID
	Programs string     // of WarnKilled: their names, with commas between them
	Work     *Positions `wire:"later"` // of WarnStartedOver and WarnRanAgain; level 11
	Name     string     `wire:"later"` // of the file or the output that the warning is about; level 11

	Reported task.WarningKind `wire:"later"` // of WarnReported; level 13
}

// WarningKind says what a Warning is about.
type WarningKind string

// The values of WarningKind.
const (
	WarnKilled   WarningKind = "killed"   // a successful task of a cleanup or a scheduled run has left programs, which were killed
	WarnRebooted WarningKind = "rebooted" // the machine of a preparation has restarted before the work was done
	WarnDoubt    WarningKind = "doubt"    // the success of a shard may not be whole; see Job.FirstInDoubt

	WarnUnsaved        WarningKind = "unsaved"         // a checkpoint has left something behind; see Job.UnsavedShards
	WarnCheckpointFile WarningKind = "checkpoint-file" // see NoteCheckpointFile

	WarnStartedOver WarningKind = "started-over" // work in a workdir has started over after an interruption
	WarnRanAgain    WarningKind = "ran-again"    // work in a workdir has run again after a failure

	WarnDroppedFile    WarningKind = "dropped-file"    // see task.Dropped.File
	WarnReplacedOutput WarningKind = "replaced-output" // see task.Dropped.Output
	WarnUnmounted      WarningKind = "unmounted"       // see task.Dropped.Unmounted; level 12
	WarnRescued        WarningKind = "rescued"         // see task.Dropped.Rescued; level 12

	WarnWithheld WarningKind = "withheld" // a partial stage has withheld an input that it may only have passed on; level 12

	WarnReported WarningKind = "reported" // one of task.Report.Warnings, which is how to add a warning; level 13
)

func (e stageEdit) warn(w Warning) {
	w.Stage = e.i
	same := func(old Warning) bool {
		return old.Kind == w.Kind && old.Reported == w.Reported && old.Stage == w.Stage
	}
	if !slices.ContainsFunc(e.j.Warnings, same) {
		e.j.Warnings = append(slices.Clip(e.j.Warnings), w)
	}
}

func (e stageEdit) dropWarnings() {
	e.j.Warnings = without(e.j.Warnings, func(w Warning) bool { return w.Stage == e.i })
}

func (e stageEdit) dropWarning(kind WarningKind) {
	isIt := func(w Warning) bool { return w.Kind == kind && w.Stage == e.i }
	if slices.ContainsFunc(e.j.Warnings, isIt) {
		e.j.Warnings = without(e.j.Warnings, isIt)
	}
}

// maxProgramsLength bounds Warning.Programs, which the weight of a job leaves out.
const maxProgramsLength = 100

// noteKilled warns that the programs which a successful attempt left running were killed. It does so only if nobody is likely to read the
// log, or if the stage has leave_running.
func (e shardEdit) noteKilled(programs string) {
	isUnwatched := e.j.Schedule != "" || e.j.IsCleanup(e.i)
	if programs != "" && (isUnwatched || e.spec.LeaveRunning) {
		e.warn(Warning{Kind: WarnKilled, Node: e.node().Info.ID, Programs: clip.Bytes(programs, maxProgramsLength)})
	}
}

// noteKilledLater reads a repeated report. A node kills the programs of a stage with leave_running if it does not learn in time that their
// success was accepted.
func (s *State) noteKilledLater(ref task.ShardRef, r *task.Report) {
	j := s.Jobs.Get(ref.Job)
	sh := j.Shard(ref.Stage, ref.Shard)
	if r.Killed != "" && sh.State == task.ShardSucceeded && sh.Fence == r.Fence {
		s.edit(j.Seq).stage(ref.Stage).shard(ref.Shard).noteKilled(r.Killed)
	}
}

// noteReboot warns the jobs whose preparation a restart of a machine may have undone. For example, a boot starts a stopped service.
func (s *State) noteReboot(node task.NodeID) {
	var running []*Job
	for j := range s.Jobs.Each {
		if j.State == task.JobRunning && !j.Cancelling {
			running = append(running, j)
		}
	}
	place := s.Nodes.at[node]
	for _, j := range running {
		for _, preparation := range j.preparationsInUse(place) {
			s.edit(j.Seq).stage(preparation).warn(Warning{Kind: WarnRebooted, Node: node})
		}
	}
}

// preparationsInUse returns the preparations that a machine has made for work that may have gone on after its boot.
func (j *Job) preparationsInUse(node int32) (stages []int) {
	for cleanup := range j.Stages {
		for _, name := range j.Spec.Stages[cleanup].Undoes {
			preparation := j.Spec.Stage(name)
			if j.hasPrepared(preparation, node) && j.mayHaveWorkedOn(preparation, cleanup, node) {
				stages = append(stages, preparation)
			}
		}
	}
	return stages
}

// hasPrepared reports whether a machine that has just booted has finished a shard of a stage. A shard that it still holds counts too: after a
// boot, that can only be one whose report has yet to arrive.
func (j *Job) hasPrepared(stage int, node int32) bool {
	st := &j.Stages[stage]
	for k := range st.Len() {
		sh := st.At(k)
		isFinished := sh.State == task.ShardSucceeded || sh.State.Leased()
		if isFinished && sh.Fence != 0 && sh.Node == node {
			return true
		}
	}
	return false
}

// mayHaveWorkedOn reports whether the work before a cleanup may have gone on after the boot of a machine. Another machine can finish it
// between that boot and the start of the node.
func (j *Job) mayHaveWorkedOn(preparation, cleanup int, node int32) bool {
	state := j.Stages[cleanup].State
	if state != task.StageOpen {
		return state == task.StageWaiting
	}
	for i := preparation + 1; i < cleanup; i++ {
		st := &j.Stages[i]
		for k := range st.Len() {
			if sh := st.At(k); sh.Fence != 0 && sh.Node != node {
				return true
			}
		}
	}
	return false
}
