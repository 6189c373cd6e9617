package why

import (
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// MachineFailures names the machines that have failed a job, each once for a stage and a cause.
func (e *Explainer) MachineFailures(j *fsm.Job) (out []apitype.FaultView) {
	for i := range j.Stages {
		st, spec := &j.Stages[i], &j.Spec.Stages[i]
		add := func(node task.NodeID, lacks task.Need, why, fix string) {
			out = append(out, apitype.FaultView{Stage: spec.Name, Node: node, NodeName: e.Nodes.NameOf(node), Lacks: lacks, Why: why, Fix: fix})
		}
		for _, f := range st.Failures {
			name := e.Nodes.NameOf(f.Node)
			o := f.Lacked
			worksOnlyElsewhere := st.Counts[task.ShardSucceeded] > 0 && st.ShareOf(f.Node).Succeeded == 0
			mayBeMistyped := (o.Lacks.Kind == task.NeedStart || o.Lacks.Kind == task.NeedProgram) && !worksOnlyElsewhere
			if o.Lacks.Kind != "" && !mayBeMistyped {
				add(f.Node, o.Lacks, "has failed a task, which uses no attempt: "+o.Full(), lackFix(o.Lacks, name))
			}
			if plan.FailsAlone(st, f.Node) && !spec.Broadcast {
				add(f.Node, task.Need{}, fmt.Sprintf("has only failed (%s), while the same command works on other machines", wording.Count(f.OfTask, "attempt")),
					onlyFailedFix(name)+stepsAfterFailures(j, i, f.Node))
			}
			if plan.StoppedWorking(st, f.Node) {
				add(f.Node, task.Need{}, failedInARow(f.Streak.Shards)+", while others succeed on other machines",
					failureStreakFix(name)+stepsAfterFailures(j, i, f.Node))
			}
		}
		for k := range st.Setups {
			if s := &st.Setups[k]; s.Fails > 0 && st.SetupWorks() {
				add(s.Node, task.Need{}, failedSetup(s, spec), setupFix(spec))
			}
		}
	}
	return out
}

// stepsAfterFailures returns the commands for a machine that fails stage i. It names retry only if that has something to do.
func stepsAfterFailures(j *fsm.Job, i int, node task.NodeID) (steps string) {
	if attempt := failedAttemptOn(j, i, node); attempt != "" {
		steps = "; to read it: " + paste.Command("lanjobs logs %s", attempt)
	}
	if j.Stages[i].Counts[task.ShardFailed] == 0 {
		return steps
	}
	retry := "to run failed tasks again: " + paste.Command("lanjobs retry %s", j.ID)
	if steps == "" {
		return "; " + retry
	}
	return steps + " · " + retry
}

// failedAttemptOn returns a text such as "j7k2xz/main/3#1" for an attempt of stage i that has failed on a machine, or "".
func failedAttemptOn(j *fsm.Job, i int, node task.NodeID) string {
	st, spec := &j.Stages[i], &j.Spec.Stages[i]
	failures := st.FailuresOn(node)
	since := max(failures.First, failures.Streak.Since) // earlier failures may have had another command or cause
	for k := range st.Len() {
		for _, a := range slices.Backward(st.At(k).History()) {
			if a.Node == node && a.Ended >= since && spec.Retry.Blame(a.Outcome) == task.BlameTask {
				return fmt.Sprintf("%s/%s/%d#%d", j.ID, spec.Name, k, a.Number)
			}
		}
	}
	return ""
}

func onlyFailedFix(machine string) string {
	return "if its output shows that a module or program is missing, install that on " + machine
}

func failedInARow(shards int) string {
	return "has failed " + wording.Count(shards, "task") + " in a row"
}

func failureStreakFix(machine string) string {
	return "if their output shows that a disk, share or device has failed, fix that on " + machine
}

// explainLack explains that a machine gets no shard because it has lacked something.
func explainLack(lack plan.Lack, machine string) (why, fix string) {
	if lack.What.Kind == task.NeedPreferred {
		return "leaves it to a machine whose files may differ less: " + paste.Stored(lack.Message), "copy the files there and start the job again, or send them with the job"
	}
	why, again := "cannot start it: ", plan.LackFor
	if lack.Failed {
		why, again = "cannot run it: ", plan.MissingFor
	}
	return why + paste.Stored(lack.Message), lackFix(lack.What, machine) + "; the machine is checked again within " + duration.Long(again.Seconds())
}

// lackFix says what to do about something that a machine lacks.
func lackFix(what task.Need, machine string) string {
	switch what.Kind {
	case task.NeedRuntime:
		return paste.Command("lanjobs doctor") + " on " + machine + " says what to do"
	case task.NeedFile:
		return "copy the file there, or send it with the job"
	case task.NeedMemory:
		return "to start only tasks that fit into the memory of " + machine + ", set resources.memory"
	case task.NeedDisk:
		return "free disk space on " + machine + ", or set resources.disk"
	case task.NeedSystem:
		return "raise the system's limit, or run fewer tasks at once: " + paste.Command("lanjobs restart --slots N") + " on " + machine
	case task.NeedStart, "":
		return "fix that on " + machine
	}
	return "mount or install it there"
}
