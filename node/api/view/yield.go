package view

import (
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/why"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/yield"
	"lanjobs/task/text/wording"
)

// yieldView describes when a machine gives way to its owner. It returns nil if there is nothing to say.
func (v *View) yieldView(n *fsm.Node) *apitype.YieldView {
	y := &n.Yield
	rules, pending := y.Order.Rules, y.Confirmed != y.Order.Version
	neverYields := rules.Empty() && !n.Yields() && !pending
	if n.Gone != "" || neverYields {
		return nil
	}
	rules.Hours, rules.Programs = slices.Clone(rules.Hours), slices.Clone(rules.Programs)
	out := &apitype.YieldView{YieldRules: rules, Frozen: v.frozenOn(n), Pending: pending, Problem: y.Problem}
	if n.Yields() {
		out.Reasons, out.Text = task.Map(y.Causes, task.YieldCause.String), why.Yields(n)
	}
	if last, ok := task.LastToEnd(y.Causes); ok {
		out.Until = WallTime(last.Ends)
	}
	return out
}

func (v *View) frozenOn(n *fsm.Node) (frozen int) {
	for _, l := range v.Leases.Of(n.Info.ID) {
		if v.IsFrozen(l) {
			frozen++
		}
	}
	return frozen
}

// yieldNote returns the note about a machine that yields.
func (v *View) yieldNote(n *fsm.Node) string {
	if frozen := v.frozenOn(n); frozen > 0 {
		return why.Yields(n) + "; " + wording.Plural(frozen, "task is frozen", "tasks are frozen")
	}
	return why.Yields(n)
}

// ifYielded predicts what happens to an attempt if a person takes its machine now. The machine decides, by the same rule.
func ifYielded(stage *task.StageSpec, shard *apitype.ShardView, ran time.Duration) task.OnYield {
	if shard.State != task.ShardRunning.String() {
		return task.OnYieldRelease
	}
	takesItems := stage.TakesNumbers() || shard.Batch != nil && shard.Batch.Done > 0
	t := yield.Task{OnYield: stage.OnYield, Resumes: takesItems || shard.CheckpointSeq > 0, HoldsGPU: stage.Resources.Cards() > 0, StartsOnce: stage.StartsOnce(), Ran: ran}
	action, _ := yield.Choose(t, []task.YieldCause{{Rule: task.YieldFor}})
	return action
}
