package clustertest

import "lanjobs/task"

// Lengthen does nothing, because the tasks of a fakeRunner have no time limits.
func (r *fakeRunner) Lengthen(task.ExecutionID, task.TimeLimits) {}
