package fsm

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/clip"
)

// This file records warnings: events that may have spoiled a job's work without making it fail. The warnings about checkpoints are in
// checkpoints.go.

// Warning is an event that may have spoiled the work of a stage. A stage keeps the first warning of each kind, until a retry runs the stage
// again.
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

	WarnNotKept WarningKind = "not-kept" // see task.WrittenNotKept; level 16
)

// warn adds a warning to the stage, unless the stage already has one of that kind.
func (e stageEdit) warn(w Warning) {
	w.Stage = e.i
	same := func(old Warning) bool {
		return old.Kind == w.Kind && old.Reported == w.Reported && old.Stage == w.Stage
	}
	if !slices.ContainsFunc(e.j.Warnings, same) {
		e.j.Warnings = append(slices.Clip(e.j.Warnings), w)
	}
}

// dropWarnings removes all warnings of the stage.
func (e stageEdit) dropWarnings() {
	e.j.Warnings = without(e.j.Warnings, func(w Warning) bool { return w.Stage == e.i })
}

// dropWarning removes the stage's warnings of one kind.
func (e stageEdit) dropWarning(kind WarningKind) {
	isIt := func(w Warning) bool { return w.Kind == kind && w.Stage == e.i }
	if slices.ContainsFunc(e.j.Warnings, isIt) {
		e.j.Warnings = without(e.j.Warnings, isIt)
	}
}

// IsEarly reports whether a warning is about a loss that has not happened yet or that grows while the job runs, so that the user can still act on
// it.
func (j *Job) IsEarly(w Warning) bool {
	switch w.Kind {
	case WarnCheckpointFile, WarnDroppedFile, WarnReplacedOutput, WarnHalfWritten, WarnNoMatch, WarnSaveFailed:
		return true
	case WarnUnsaved:
		return !j.UnsavedShards(w.Stage).Resumed
	}
	return false
}

// maxProgramsLength bounds Warning.Programs, because warnings do not count toward the weight of a job.
const maxProgramsLength = 100

// noteKilled warns that the programs which a successful attempt left running were killed. It does so only if nobody is likely to read the
// log, or if the stage has leave_running.
func (e shardEdit) noteKilled(programs string) {
	isUnwatched := e.j.Schedule != "" || e.j.IsCleanup(e.i)
	if programs != "" && (isUnwatched || e.spec.LeaveRunning) {
		e.warn(Warning{Kind: WarnKilled, Node: e.node().Info.ID, Programs: clip.Bytes(programs, maxProgramsLength)})
	}
}

// noteKilledLater calls noteKilled for a duplicate report of an accepted success that now names killed programs. A node kills the programs of a
// stage with leave_running if it does not learn in time that their success was accepted.
func (s *State) noteKilledLater(ref task.ShardRef, r *task.Report) {
	j := s.Jobs.Get(ref.Job)
	sh := j.Shard(ref.Stage, ref.Shard)
	if r.Killed != "" && sh.State == task.ShardSucceeded && sh.Fence == r.Fence {
		s.edit(j.Seq).stage(ref.Stage).shard(ref.Shard).noteKilled(r.Killed)
	}
}

// noteReboot adds WarnRebooted to each running job whose preparation the reboot of a node may have undone. A preparation is a stage that a
// cleanup names in `undoes`. For example, it stops a service, which the boot starts again.
func (s *State) noteReboot(node task.NodeID) {
	var running []*Job
	for j := range s.Jobs.Each {
		if j.State == task.JobRunning && !j.Cancelling {
			running = append(running, j)
		}
	}
	nodeIndex := s.Nodes.at[node]
	for _, j := range running {
		for _, preparation := range j.preparationsInUse(nodeIndex) {
			s.edit(j.Seq).stage(preparation).warn(Warning{Kind: WarnRebooted, Node: node})
		}
	}
}

// preparationsInUse returns the preparation stages that a rebooted node has run, and whose dependent work may have continued after the boot. node
// is the node's index.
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

// hasPrepared reports whether a node that has just booted has finished a shard of the stage. A shard that the node still holds counts too: after
// a boot, that can only be a shard whose report has yet to arrive.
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

// mayHaveWorkedSinceBoot reports whether the stages between a preparation and its cleanup may have run after the node booted. That is so if the
// cleanup still waits, or if it is open and another machine has run some of that work, which it may have finished between the boot and the start
// of the node.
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

// Warnings that workers report.
//
// The ledger stores task.Report.Warnings without interpreting them, except for the kinds task.Survivors and task.WrittenNotKept.

// These bound the reported warnings of a stage, because warnings do not count toward the weight of a job. No release has as many kinds, or so
// long a kind.
const (
	maxReportedKinds = 32
	maxKindLength    = 32
	maxReportedName  = task.MaxMessageLength
)

// noteReported stores the warnings that a worker has reported for an attempt, however the attempt has ended.
func (e shardEdit) noteReported(warnings []task.Warning) {
	for _, w := range warnings {
		if w.Kind == task.Survivors && e.s.Nodes.allHave(task.NamedSurvivors) {
			e.noteSurvivors(w.Name)
			continue
		}
		if w.Kind == task.WrittenNotKept {
			e.warn(Warning{Kind: WarnNotKept, Node: e.node().Info.ID, Name: clip.Bytes(w.Name, maxReportedName)})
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

// noteSurvivors replaces the job's warning about survivors (programs of stopped tasks that could not be killed) on the attempt's machine. If
// programs is "", they have all ended, and the warning is removed.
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

// countReported returns how many warnings of the kind WarnReported a stage has.
func (j *Job) countReported(stage int) (count int) {
	for _, w := range j.Warnings {
		if w.Kind == WarnReported && w.Stage == stage {
			count++
		}
	}
	return count
}

// AsReported converts a warning back to the task.Warning that a worker has reported. It returns false for a warning that the ledger itself has
// raised.
func (w Warning) AsReported() (task.Warning, bool) {
	switch w.Kind {
	case WarnReported:
		return task.Warning{Kind: w.Reported, Name: w.Name}, true
	case WarnDroppedFile, WarnReplacedOutput, WarnUnmounted, WarnRescued:
		return task.Warning{Kind: task.WarningKind(w.Kind), Name: w.Name}, true
	}
	return task.Warning{}, false
}

// Files and outputs that are lost (task.Dropped).

// maxDroppedName bounds Warning.Name, because warnings do not count toward the weight of a job.
const maxDroppedName = 200

// noteDropped warns of the files and outputs that a successful attempt has produced but that nobody gets (r.Dropped). A file that looks temporary
// causes no warning.
func (e shardEdit) noteDropped(r *task.Report) {
	e.warnAboutName(WarnReplacedOutput, r.Dropped.Output)
	if r.Dropped.File != "" && !e.isScratch(r.Dropped.File, r.Outputs) {
		e.warnAboutName(WarnDroppedFile, r.Dropped.File)
	}
	e.warnAboutName(WarnUnmounted, r.Dropped.Unmounted)
}

// noteRescued warns that an attempt has moved an original file into its container (r.Dropped.Rescued). It applies to failed attempts too, because
// a failure does not bring that file back.
func (e shardEdit) noteRescued(r *task.Report) { e.warnAboutName(WarnRescued, r.Dropped.Rescued) }

// warnAboutName adds a warning of the given kind about the file or output name. It does nothing if name is empty.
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

// Repeated work.
//
// These warnings list the work that has run more than once in a workdir. lanjobs cannot take back what a task has written there, so the second
// run may find half a file, or change a file again. See "nothing is repeated in silence" in docs/internals/laws.md.

// Positions is an immutable interval set of a stage's work: indexes in its list of items, numbers of its range, or else shard numbers.
type Positions struct {
	Ranges []task.ShardRange // sorted; they neither overlap nor touch
	IsCut  bool              // some ranges are missing, because of maxPositionRanges
}

// maxPositionRanges bounds Positions, because they do not count toward a job's weight. It changes what Apply does, so it is fixed.
const maxPositionRanges = 1000

// with returns the union of p and r, and merges ranges that touch. If the set is full and r touches no range, it sets IsCut instead.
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

// noteRepeat records that the positions r run more than once, in the stage's warning of the given kind (WarnStartedOver or WarnRanAgain). It does
// nothing for a stage without a workdir, or for a launcher, whose task is lanjobs itself.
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

// noteStartOver is called before a shard is granted. If the previous attempt was interrupted and left no checkpoint, it warns that the work which
// that attempt may have begun starts over.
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

// noteSuccessAfterFailure is called before a shard succeeds. If the previous attempt failed and left no checkpoint, it warns that the shard's
// work has run again. Work that keeps failing needs no warning.
func (e shardEdit) noteSuccessAfterFailure() {
	last := e.sh.lastRun()
	if last != nil && e.spec.Retry.Blame(last.Outcome) == task.BlameTask && e.sh.Checkpoint() == nil {
		e.noteRepeat(WarnRanAgain, e.positions())
	}
}

// noteFinishedItemsRepeat warns that the items which an unsuccessful attempt has finished will run again, unless the job or stage is stopping.
func (e shardEdit) noteFinishedItemsRepeat(end task.End, items task.ShardRange) {
	switch {
	case e.isStopping():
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

// HasRepeatedWork reports whether some work of the job has run more than once in a workdir.
func (j *Job) HasRepeatedWork() bool {
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Work != nil })
}

// Memory overruns.

// Overrun is an attempt that has used far more memory than its stage has reserved. Most machines do not enforce that limit.
type Overrun struct {
	Shard   int
	PeakMB  int
	LimitMB int // resources.memory when the attempt ended; an update may have changed it since
}

// noteOverrun records the attempt's peak memory in s, the statistics of its machine, if the peak is far above the stage's reservation and is the
// largest so far.
func (e shardEdit) noteOverrun(s *Share, peakMB int) {
	limitMB := e.spec.Resources.MemoryMB
	isLargest := peakMB > s.Overrun.PeakMB
	if isLargest && task.OverrunsMemory(peakMB, limitMB) && e.s.Nodes.allHave(namingOverruns) {
		s.Overrun = Overrun{Shard: e.k, PeakMB: peakMB, LimitMB: limitMB}
	}
}

// Overrun returns the stage's memory overrun with the highest peak, and whether it has any.
func (st *Stage) Overrun() (largest Overrun, found bool) {
	for _, s := range st.Shares {
		if s.Overrun.PeakMB > largest.PeakMB {
			largest = s.Overrun
		}
	}
	return largest, largest.PeakMB > 0
}
