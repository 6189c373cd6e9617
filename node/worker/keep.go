package worker

import "lanjobs/task"

// This file decides which tasks keep running while their node is stopped.

// Keep says which tasks a stopping node leaves running.
type Keep uint8

// The values of Keep. Apart from KeepNone, each leaves running the tasks that are frozen or cannot move, and stops the others if they have a checkpoint.
const (
	KeepNone Keep = iota
	// KeepUnlessHandling also stops a task that catches SIGTERM. The node may not return, so this may be the task's last chance to save.
	KeepUnlessHandling
	// KeepUnlessSaving stops such a task only if its stage is made for saving. Most handlers only tidy up, and the work would start over.
	KeepUnlessSaving
)

// readiness is what the runner knows about how an attempt would take a stop.
type readiness struct {
	fetches        bool
	handlesSIGTERM bool
}

// prefersStop reports whether an attempt that can move should be stopped now. Callers hold leases.mu.
func (k Keep) prefersStop(a *attempt, r readiness) bool {
	if r.fetches || a.writes.checkpoint.Load() != nil {
		return true
	}
	handlerMaySave := k == KeepUnlessHandling || a.maySave || a.lacksSpec
	return r.handlesSIGTERM && handlerMaySave
}

// maySave reports whether a stage shows that its tasks save or finish their work when they are told to stop.
func maySave(stage *task.StageSpec) bool {
	return stage.ChoosesCheckpointFiles() || stage.CheckpointEvery != 0 || stage.OnStop == task.OnStopTrust
}

// KeptTasks returns how many tasks were running already when this node started.
func (w *Worker) KeptTasks() (count int) {
	for _, h := range w.cfg.Runner.Held() {
		waitsForSlot := h.Enqueued && h.Ran == 0
		if h.Running && !h.Ended && !waitsForSlot {
			count++
		}
	}
	return count
}
