package why

import (
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/text/duration"
)

// Left returns the planner's estimator of remaining times.
func (e *Explainer) Left() *plan.TimeEstimator {
	if e.left == nil {
		e.left = plan.NewTimeEstimator(e.plan)
	}
	return e.left
}

// slower says why a machine's slot stays free. The text follows the machine's name.
func (e *Explainer) slower(s plan.Slower) string {
	faster, link := e.Nodes.NameOf(s.Faster), ""
	if s.Transfer > s.Needs/2 {
		link = ", mostly to move files over its link"
	}
	if !s.Timed {
		return fmt.Sprintf("would need longer%s; %s is expected to finish it first", link, faster)
	}
	about := func(seconds float64) string { return duration.Long(max(seconds, 1)) }
	return fmt.Sprintf("would need about %s%s; %s is free in %s and needs about %s", about(s.Needs), link, faster, about(s.FreeIn), about(s.NeedsThere))
}

func (m machine) isSlower() bool { return m.kind == plan.KindSlower }

// WaitsForFaster reports whether a job leaves a slot free because a busy machine would finish its next shard sooner.
func (e *Explainer) WaitsForFaster(j *fsm.Job) bool {
	for i := range j.Stages {
		if j.Stages[i].State != task.StageOpen {
			continue
		}
		if k := j.NextReady(i, 0); k >= 0 && slices.ContainsFunc(e.Stage(j, i).ask(k).machines, machine.isSlower) {
			return true
		}
	}
	return false
}

const (
	worthMoving = 10 // the least saving, in seconds, that users are told about
	moveFix     = "if tasks are safe to stop and repeat, next time add: --set on_slow=move"
)

// missedGains returns the tasks of a job for which on_slow: move would be worthwhile.
func (e *Explainer) missedGains(j *fsm.Job) []plan.Gain {
	if j.Active() == 0 || e.Speeds.Empty() {
		return nil
	}
	return slices.DeleteFunc(plan.MissedGains(e.plan, j), func(g plan.Gain) bool {
		// The planner takes a machine that does not answer for a slow one, or for a free one, until the ledger has it as offline.
		bothAnswer := !e.absent(e.Nodes.Get(g.Lease.Node)) && !e.absent(e.Nodes.Get(g.To))
		return g.Seconds < worthMoving || !bothAnswer
	})
}

func (e *Explainer) gainText(g plan.Gain) string {
	return fmt.Sprintf("runs a task that %s would finish about %s sooner", e.Nodes.NameOf(g.To), duration.Long(g.Seconds))
}

// MoveHint says what on_slow: move would save a job now, and what to type. It returns "" if that is little.
func (e *Explainer) MoveHint(j *fsm.Job) string {
	gains := e.missedGains(j)
	if len(gains) == 0 {
		return ""
	}
	return e.Nodes.NameOf(gains[0].Lease.Node) + " " + e.gainText(gains[0]) + "; " + moveFix
}

func (e *Explainer) listMissedGains(l *list, j *fsm.Job, chosen func(stage, shard int) bool) {
	gains := e.missedGains(j)
	slices.SortFunc(gains, func(a, b plan.Gain) int { return a.Lease.Ref.Shard - b.Lease.Ref.Shard })
	for _, g := range gains {
		if ref := g.Lease.Ref; chosen(ref.Stage, ref.Shard) {
			l.add(j.Spec.Stages[ref.Stage].Name, e.Nodes.NameOf(g.Lease.Node), ref.Shard, e.gainText(g), moveFix)
		}
	}
}
