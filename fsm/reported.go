package fsm

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/clip"
)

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
