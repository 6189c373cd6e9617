package runner

import (
	"context"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/others"
	"lanjobs/task/runner/process"
	"lanjobs/task/system/reading"
)

// Live measures some attempts now, and leaves out those that this machine does not have. If ctx ends before the processes are listed, it
// returns the rest of the facts.
//
// People ask because a task hangs. So Live neither waits for a guard, nor touches a task's folder, which may be on a share that hangs.
func (r *Runner) Live(ctx context.Context, fences []task.Fence) []task.Live {
	all, tasks := r.knownFacts(fences)
	for pid, x := range tasks.Containers {
		// The process that the guard has started only stands in for the program.
		all[x].Pid = oldestChild(pid)
	}
	uses := measure(ctx, tasks)
	out := make([]task.Live, 0, len(all))
	for x, live := range all {
		live.CPU = task.MillisOf(uses[x].CPU)
		live.Memory = uses[x].Memory
		written, hasOutput := r.cfg.Logs.LastWrite(x)
		if hasOutput {
			live.HasOutput = true
			live.SinceOutput = max(task.MillisOf(r.clock.Wall().Sub(written)), 0)
		}
		out = append(out, *live)
	}
	return out
}

// knownFacts returns what the runner has in memory about some attempts, and how to find their processes.
func (r *Runner) knownFacts(fences []task.Fence) (map[task.ExecutionID]*task.Live, others.Tasks) {
	all := map[task.ExecutionID]*task.Live{}
	tasks := others.Tasks{
		Commands:   map[int]task.ExecutionID{},
		Containers: map[int]task.ExecutionID{},
		MarkPrefix: files.MarkPrefix(r.cfg.Dir),
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, l := range r.links {
		tasks.Guards = append(tasks.Guards, l.hello.Pid)
	}
	for _, fence := range fences {
		a := r.attempts[fence.Execution()]
		if a == nil {
			continue
		}
		live := &task.Live{Fence: fence, Phase: a.phase()}
		all[a.x] = live
		if a.ended || a.pid == 0 { // before the start, the preparation writes the record without the lock
			continue
		}
		live.Folder = a.record.Info.Workdir
		live.Pid = a.pid
		if a.handed != 0 {
			live.SinceStart = task.MillisOf(r.clock.Boot().Sub(a.pidHeard))
		}
		if a.record.InitPid != 0 {
			tasks.Containers[a.record.InitPid] = a.x
		} else {
			tasks.Commands[a.pid] = a.x
		}
	}
	return all, tasks
}

// phase returns what an attempt is doing. The caller holds Runner.mu.
func (a *attempt) phase() task.Phase {
	switch {
	case a.ended:
		return task.PhaseFinishing
	case !a.started:
		return task.PhasePreparing
	case a.frozenAt != 0:
		return task.PhaseFrozen
	}
	return task.PhaseRunning
}

// measure returns what some tasks use, or nothing if the processes cannot be listed in time.
func measure(ctx context.Context, tasks others.Tasks) map[task.ExecutionID]process.Use {
	if len(tasks.Commands)+len(tasks.Containers) == 0 {
		return nil
	}
	read := func(ctx context.Context) (map[task.ExecutionID]process.Use, error) { return others.Measure(ctx, tasks) }
	uses, _ := reading.AskWithin(ctx, reading.Process, listTimeout, "the processes of tasks", read) // the other facts are worth having
	return uses
}
