package fsm

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/clip"
)

// maxDroppedName bounds Warning.Name, which the weight of a job leaves out.
const maxDroppedName = 200

// noteDropped warns of what a successful attempt has made in vain.
func (e shardEdit) noteDropped(r *task.Report) {
	e.warnOf(WarnReplacedOutput, r.Dropped.Output)
	if r.Dropped.File != "" && !e.isScratch(r.Dropped.File, r.Outputs) {
		e.warnOf(WarnDroppedFile, r.Dropped.File)
	}
	e.warnOf(WarnUnmounted, r.Dropped.Unmounted)
}

// noteRescued warns of an original that an attempt has moved into its container. A failure does not bring that file back.
func (e shardEdit) noteRescued(r *task.Report) { e.warnOf(WarnRescued, r.Dropped.Rescued) }

// warnOf stores a field of task.Dropped, if it is set.
func (e shardEdit) warnOf(kind WarningKind, name string) {
	if name != "" {
		e.warn(Warning{Kind: kind, Node: e.node().Info.ID, Name: clip.Bytes(name, maxDroppedName)})
	}
}

// isScratch reports whether a dropped file was probably temporary: the shard has outputs, and none of them mentions the file or its top
// folder. The worker judges that more exactly, but does not know the outputs from before a checkpoint or its own restart.
func (e shardEdit) isScratch(file string, lastOutputs []task.KV) bool {
	top, _, _ := strings.Cut(file, "/")
	outputs := slices.Concat(e.sh.extra().finished().Outputs, e.sh.Outputs(), lastOutputs)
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
