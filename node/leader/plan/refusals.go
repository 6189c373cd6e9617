package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/spec/origin"
)

// A machine refuses a shard if it lacks a folder, a program or another of task.StageSpec.MachineNeeds. The refusal counts for all waiting
// stages that look for the same thing in the same way, so thousands of them cost no more attempts than a few. Other stages that need the same
// thing try this machine last (mayAsk), because its check can take long, as for a share that hangs.

// noteRefusal records in Lacks that a machine has given back a shard because something is missing there. The record covers only this stage if the
// need is particular to it, and else all stages with the same need.
func (v *View) noteRefusal(j *fsm.Job, stage int, node task.NodeID, o task.Outcome, awake time.Duration) {
	spec := &j.Spec.Stages[stage]
	differsByTask := strings.Contains(o.Lacks.Name+searchOf(spec, o.Lacks), "LANJOBS_")
	if o.Lacks.Kind == task.NeedFile || differsByTask || len(spec.MachineNeeds()) == 0 {
		v.Lacks[stageLack(j, stage, node, lackUnmet)] = Lack{Until: awake + LackFor, What: o.Lacks, Message: o.Message, at: v.Now}
	} else {
		v.Lacks.Note(node, spec, o, v.Now, awake)
	}
	key := stageLack(j, stage, "", lackRefusedBy)
	if refusedBy := v.Lacks[key].refusedBy; isAdHocCommand(j) && !slices.Contains(refusedBy, node) {
		v.Lacks[key] = Lack{Until: forever, refusedBy: append(slices.Clip(refusedBy), node)}
	}
}

// Note records a node's refusal for all stages that need the same thing as spec. If the outcome does not say what was missing, everything that the
// stage needs counts as missing.
func (l Lacks) Note(node task.NodeID, spec *task.StageSpec, o task.Outcome, now task.Instant, awake time.Duration) {
	missing := spec.MachineNeeds()
	if found := spec.Lacked(o.Lacks, o.Message); slices.Contains(missing, found) {
		missing = []task.Need{found}
	}
	for _, what := range missing {
		l[needLack(spec, what, node)] = Lack{Until: awake + LackFor, What: what, Message: cmp.Or(o.Message, what.String()), at: now}
	}
}

// searchOf returns, as a cache key, the settings of a stage that decide whether a machine finds what: user, environment files and variables. With
// another PATH, the machine may find the program.
func searchOf(spec *task.StageSpec, what task.Need) string {
	search := spec.User + strings.Join(spec.EnvFiles, "\n")
	if what.Kind == task.NeedFolder && spec.WorkdirIsCallers { // the machine may have the path, and only not share it with this caller
		search += fmt.Sprint(spec.WorkdirMounts)
	}
	usesPath := what.Kind == task.NeedProgram || what.Kind == task.NeedShell
	for _, v := range slices.Backward(spec.Env) { // a value may name the variables before it
		isNamed := strings.Contains(what.Name+search, "${"+v.Name+"}")
		if isNamed || usesPath && strings.EqualFold(v.Name, "PATH") {
			search += "\n" + v.Name + "=" + v.Value
		}
	}
	return search
}

// NeedsKey returns a key that is equal for stages that need the same things of a machine, and so share their refusals.
func NeedsKey(spec *task.StageSpec) string {
	return fmt.Sprint(task.Map(spec.MachineNeeds(), func(what task.Need) lackKey { return needLack(spec, what, "") }))
}

// of returns the latest refusal of a node for the things that all shards of a stage need, or nil.
func (l Lacks) of(spec *task.StageSpec, node task.NodeID) (latest *Lack) {
	if len(l) == 0 {
		return nil
	}
	for _, what := range spec.MachineNeeds() {
		latest = later(latest, l.get(needLack(spec, what, node)))
	}
	return latest
}

// later returns the later of two refusals. Each may be nil.
func later(a, b *Lack) *Lack {
	if a == nil || b != nil && b.at > a.at {
		return b
	}
	return a
}

// mayAsk reports whether the stage may try this machine in spite of its refusal, if the stage has no other. That holds for a stage that opened
// after the refusal, because somebody may have just installed the program. It also holds for an ad hoc command that the machine has not refused
// itself, because lanjobs run gives up only when each machine has refused that very job.
func (s trackRecord) mayAsk(refusal *Lack) bool {
	isNewer := s.job.Stages[s.stage].Opened > refusal.at
	needsOwnAnswer := isAdHocCommand(s.job) && !slices.Contains(s.Lacks[stageLack(s.job, s.stage, "", lackRefusedBy)].refusedBy, s.node)
	return s.State.Nodes.Get(s.node).Online && (isNewer || needsOwnAnswer) // PlaceIfAwake must not wake a machine only to ask it
}

// isAdHocCommand reports whether a job is a command that was typed after "run --".
func isAdHocCommand(j *fsm.Job) bool { return origin.Of(&j.Spec.Spec).Kind == origin.Command }
