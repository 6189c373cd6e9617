package fsm

import (
	"slices"
	"strings"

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
			if j.hasPrepared(preparation, node) && j.mayHaveWorkedSinceBoot(preparation, cleanup, node) {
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

// mayHaveWorkedSinceBoot reports whether the work before a cleanup may have gone on after the boot of a machine. Another machine can finish it
// between that boot and the start of the node.
func (j *Job) mayHaveWorkedSinceBoot(preparation, cleanup int, node int32) bool {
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

// This file stores the warnings of task.Report.Warnings. The ledger knows no kind but task.Survivors.

// These bound the reported warnings of a stage, which the weight of a job leaves out. No release has as many kinds, or so long a one.
const (
	maxReportedKinds = 32
	maxKindLength    = 32
	maxReportedName  = task.MaxMessageLength
)

// noteReported keeps the warnings of an attempt, however it has ended.
func (e shardEdit) noteReported(warnings []task.Warning) {
	for _, w := range warnings {
		if w.Kind == task.Survivors && e.s.Nodes.allHave(task.NamedSurvivors) {
			e.noteSurvivors(w.Name)
			continue
		}
		if e.j.countReported(e.i) >= maxReportedKinds {
			return
		}
		e.warn(Warning{
			Kind:     WarnReported,
			Node:     e.node().Info.ID,
			Name:     clip.Bytes(w.Name, maxReportedName),
			Reported: task.WarningKind(clip.Bytes(string(w.Kind), maxKindLength)),
		})
	}
}

// noteSurvivors replaces what the job knows about the survivors on the attempt's machine. programs is "" if they have all ended.
func (e shardEdit) noteSurvivors(programs string) {
	node := e.node().Info.ID
	isOutdated := func(old Warning) bool { return old.Reported == task.Survivors && old.Node == node }
	if slices.ContainsFunc(e.j.Warnings, isOutdated) {
		e.j.Warnings = without(e.j.Warnings, isOutdated)
	}
	if programs == "" || e.j.countReported(e.i) >= maxReportedKinds {
		return
	}
	latest := Warning{Kind: WarnReported, Stage: e.i, Node: node, Name: clip.Bytes(programs, maxReportedName), Reported: task.Survivors}
	e.j.Warnings = append(slices.Clip(e.j.Warnings), latest)
}

func (j *Job) countReported(stage int) (count int) {
	for _, w := range j.Warnings {
		if w.Kind == WarnReported && w.Stage == stage {
			count++
		}
	}
	return count
}

// storesReported reports whether the job has something that needs task.ReportedWarnings.
func (j *Job) storesReported() bool {
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Kind == WarnReported || w.Reported != "" })
}

// AsReported returns a warning as its worker has found it, or false if the ledger itself has made it.
func (w Warning) AsReported() (task.Warning, bool) {
	switch w.Kind {
	case WarnReported:
		return task.Warning{Kind: w.Reported, Name: w.Name}, true
	case WarnDroppedFile, WarnReplacedOutput, WarnUnmounted, WarnRescued:
		return task.Warning{Kind: task.WarningKind(w.Kind), Name: w.Name}, true
	}
	return task.Warning{}, false
}

// maxDroppedName bounds Warning.Name, which the weight of a job leaves out.
const maxDroppedName = 200

// noteDropped warns of what a successful attempt has made in vain.
func (e shardEdit) noteDropped(r *task.Report) {
	e.warnAboutName(WarnReplacedOutput, r.Dropped.Output)
	if r.Dropped.File != "" && !e.isScratch(r.Dropped.File, r.Outputs) {
		e.warnAboutName(WarnDroppedFile, r.Dropped.File)
	}
	e.warnAboutName(WarnUnmounted, r.Dropped.Unmounted)
}

// noteRescued warns of an original that an attempt has moved into its container. A failure does not bring that file back.
func (e shardEdit) noteRescued(r *task.Report) { e.warnAboutName(WarnRescued, r.Dropped.Rescued) }

// warnAboutName stores a field of task.Dropped, if it is set.
func (e shardEdit) warnAboutName(kind WarningKind, name string) {
	if name != "" {
		e.warn(Warning{Kind: kind, Node: e.node().Info.ID, Name: clip.Bytes(name, maxDroppedName)})
	}
}

// isScratch reports whether a dropped file was probably temporary: the shard has outputs, and none of them mentions the file or its top
// folder. The worker judges that more exactly, but does not know the outputs from before a checkpoint or its own restart.
func (e shardEdit) isScratch(file string, lastOutputs []task.KV) bool {
	top, _, _ := strings.Cut(file, "/")
	outputs := slices.Concat(e.sh.extra().finishedItems().Outputs, e.sh.Outputs(), lastOutputs)
	return len(outputs) > 0 && !slices.ContainsFunc(outputs, func(kv task.KV) bool { return strings.Contains(kv.Value, top) })
}

// storesDropped reports whether the job has something that needs task.DroppedResults.
func (j *Job) storesDropped() bool {
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Name != "" })
}

// storesContainerLosses reports whether the job has something that needs task.ContainerLosses.
func (j *Job) storesContainerLosses() bool {
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Kind == WarnUnmounted || w.Kind == WarnRescued })
}

// This file records which work has run more than once in a workdir. lanjobs cannot take back what a task has written there, so the second
// run may find half a file, or change a file again. See "nothing is repeated in silence" in cli/tests/rules/LAWS.md.

// Positions lists work of a stage: places in its list, numbers of its range, or else the numbers of its shards. It is never modified.
type Positions struct {
	Ranges []task.ShardRange // sorted; they neither overlap nor touch
	IsCut  bool              // some ranges are missing, because of maxPositionRanges
}

// maxPositionRanges bounds Positions, because they do not count toward a job's weight. It changes what Apply does, so it is fixed.
const maxPositionRanges = 1000

// with returns the positions together with those of a range.
func (p Positions) with(r task.ShardRange) *Positions {
	from := 0 // r touches the ranges from this index up to the index to
	for from < len(p.Ranges) && p.Ranges[from].End < r.Start {
		from++
	}
	to := from
	for to < len(p.Ranges) && p.Ranges[to].Start <= r.End {
		to++
	}
	if from < to {
		r.Start = min(r.Start, p.Ranges[from].Start)
		r.End = max(r.End, p.Ranges[to-1].End)
	} else if len(p.Ranges) >= maxPositionRanges {
		p.IsCut = true
		return &p
	}
	p.Ranges = slices.Concat(p.Ranges[:from], []task.ShardRange{r}, p.Ranges[to:])
	return &p
}

// noteRepeat adds work to the stage's warning of a kind. A launcher needs none, because its task is lanjobs itself.
func (e stageEdit) noteRepeat(kind WarningKind, r task.ShardRange) {
	if e.spec.Workdir == "" || e.j.Spec.IsLauncher() || !e.s.Nodes.allHave(task.RepeatedWork) {
		return
	}
	e.warn(Warning{Kind: kind, Work: &Positions{}})
	e.j.Warnings = task.Map(e.j.Warnings, func(w Warning) Warning {
		if w.Kind == kind && w.Stage == e.i && w.Work != nil {
			w.Work = w.Work.with(r)
		}
		return w
	})
}

// noteStartOver is called before a shard is granted. It records the work that an interrupted attempt may have begun.
func (e shardEdit) noteStartOver() {
	last := e.sh.lastRun()
	if last == nil || !isInterruption(last.Outcome) || e.sh.Checkpoint() != nil {
		return
	}
	work := e.positions()
	takesOneByOne := e.st.Asked || e.spec.Size > 0 && !e.spec.TakesAllItems()
	if takesOneByOne {
		work.End = work.Start + 1
	}
	e.noteRepeat(WarnStartedOver, work)
}

// noteSuccessAfterFailure is called before a shard succeeds. It records the work that a failed attempt has begun. Work that
// keeps failing needs no warning.
func (e shardEdit) noteSuccessAfterFailure() {
	last := e.sh.lastRun()
	if last != nil && e.spec.Retry.Blame(last.Outcome) == task.BlameTask && e.sh.Checkpoint() == nil {
		e.noteRepeat(WarnRanAgain, e.positions())
	}
}

// noteFinishedItemsRepeat records that the items which an unsuccessful attempt has finished run again.
func (e shardEdit) noteFinishedItemsRepeat(end task.End, items task.ShardRange) {
	switch {
	case e.j.Stops(e.i) || e.st.Stopping:
	case end.Interrupted():
		e.noteRepeat(WarnStartedOver, items)
	default:
		e.noteRepeat(WarnRanAgain, items)
	}
}

// isInterruption reports whether a task was stopped, or failed because of its machine. A task that defers itself is not interrupted, because it
// expects another start. Nor is one that lacks a program: it is tried on each machine, and the job reports that in other ways.
func isInterruption(o task.Outcome) bool {
	if o.Lacks != (task.Need{}) {
		return o.Lacks.Kind != task.NeedProgram
	}
	return o.End.Interrupted() && o.End != task.EndDeferred
}

// lastRun returns the latest ended attempt whose task may have started, or nil.
func (sh *Shard) lastRun() *task.AttemptRecord {
	history := sh.History()
	for n := len(history) - 1; n >= 0; n-- {
		if history[n].Outcome.MayHaveRun() {
			return &history[n]
		}
	}
	return nil
}

// positions returns the positions of the shard.
func (e shardEdit) positions() task.ShardRange { return e.j.positionsOf(e.i, e.k) }

// positionsOf returns the places of a shard's items in the list, the numbers of its range, or else its own number.
func (j *Job) positionsOf(stage, shard int) task.ShardRange {
	if r, ranged := j.RangeOf(stage, shard); ranged {
		return r
	}
	return task.ShardRange{Start: int64(shard), End: int64(shard) + 1}
}

// HasRepeatedWork reports whether some work of the job has run more than once in a workdir.
func (j *Job) HasRepeatedWork() bool {
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Work != nil })
}

// storesRepeats reports whether a job has something that needs task.RepeatedWork.
func (j *Job) storesRepeats() bool { return j.hasShard((*Shard).ChangedByBatch) || j.HasRepeatedWork() }

// namingOverruns is the feature of Share.Overrun.
var namingOverruns = task.Feature{Level: 13}

// Overrun is an attempt that has used far more memory than its stage has reserved. Most machines do not enforce that limit.
type Overrun struct {
	Shard   int
	PeakMB  int
	LimitMB int // resources.memory when the attempt ended; an update may have changed it since
}

// noteOverrun keeps the largest overrun of a machine in its share.
func (e shardEdit) noteOverrun(s *Share, peakMB int) {
	limitMB := e.spec.Resources.MemoryMB
	isLargest := peakMB > s.Overrun.PeakMB
	if isLargest && task.OverrunsMemory(peakMB, limitMB) && e.s.Nodes.allHave(namingOverruns) {
		s.Overrun = Overrun{Shard: e.k, PeakMB: peakMB, LimitMB: limitMB}
	}
}

// Overrun returns the largest overrun of the stage, and whether it has any.
func (st *Stage) Overrun() (largest Overrun, found bool) {
	for _, s := range st.Shares {
		if s.Overrun.PeakMB > largest.PeakMB {
			largest = s.Overrun
		}
	}
	return largest, largest.PeakMB > 0
}

func (j *Job) storesOverrun() bool {
	hasOverrun := func(s Share) bool { return s.Overrun != Overrun{} }
	return slices.ContainsFunc(j.Stages, func(st Stage) bool { return slices.ContainsFunc(st.Shares, hasOverrun) })
}
