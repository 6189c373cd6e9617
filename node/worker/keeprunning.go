package worker

import "lanjobs/task"

// This file decides which tasks keep running while their node is stopped.

// Keep is the policy that decides which tasks keep running while their node is stopped.
type Keep uint8

// The values of Keep. Apart from KeepNone, each leaves running the tasks that are frozen or cannot move, and stops the others if they have a checkpoint.
const (
	KeepNone Keep = iota
	// KeepUnlessHandling also stops a task that catches SIGTERM. The node may not return, so this may be the task's last chance to save.
	KeepUnlessHandling
	// KeepUnlessSaving stops a task that catches SIGTERM only if maySave holds for its stage. Most handlers only clean up, and the work would start over.
	KeepUnlessSaving
)

// stopTraits holds the runner's facts about an attempt that show whether a stop would lose work.
type stopTraits struct {
	downloading    bool
	handlesSIGTERM bool
}

// prefersStop reports whether a movable attempt should be stopped and run elsewhere, instead of running on while the node restarts. That is so
// if the attempt is still downloading, has a checkpoint, or has a SIGTERM handler that policy k expects to save its work. Callers hold
// leaseTable.mu.
func (k Keep) prefersStop(a *attempt, r stopTraits) bool {
	if r.downloading || a.writes.checkpoint.Load() != nil {
		return true
	}
	handlerMaySave := k == KeepUnlessHandling || a.maySave || a.lacksSpec
	return r.handlesSIGTERM && handlerMaySave
}

// maySave reports whether a stage's settings (checkpoint files, checkpoint_every or on_stop: trust) suggest that its tasks save or finish their
// work when they are told to stop.
func maySave(stage *task.StageSpec) bool {
	return stage.ChoosesCheckpointFiles() || stage.CheckpointEvery != 0 || stage.OnStop == task.OnStopTrust
}

// KeptTasks returns how many tasks survived the node's restart: they were still running under the guard when this node started.
func (w *Worker) KeptTasks() (count int) {
	for _, h := range w.cfg.Runner.Held() {
		waitsForSlot := h.Enqueued && h.Ran == 0
		if h.Running && !h.Ended && !waitsForSlot {
			count++
		}
	}
	return count
}
