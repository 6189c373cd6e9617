package why

import (
	"fmt"
	"strings"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/policy/yield"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// Yields says until when and why a machine yields, worded to follow its name. The time is that of the machine.
func Yields(n *fsm.Node) string {
	reasons := wording.FirstFew(task.Map(n.Yield.Causes, task.YieldCause.String), maxNamed, ", ")
	if last, ok := task.LastToEnd(n.Yield.Causes); ok {
		return "yields until " + yield.EndOf(last).Format("Mon 15:04 MST") + ": " + reasons
	}
	return fmt.Sprintf("yields until %s after this ends: %s", duration.Long(yield.Linger.Seconds()), reasons)
}

// Frozen returns how many shards of a job are frozen on machines that yield.
func (e *Explainer) Frozen(j *fsm.Job) (frozen int) {
	for _, n := range e.Nodes.All() {
		frozen += e.frozenOn(n, j)
	}
	return frozen
}

func (e *Explainer) frozenOn(n *fsm.Node, j *fsm.Job) (frozen int) {
	if !n.Yields() || e.absent(n) {
		return 0
	}
	for _, l := range e.Leases.Of(n.Info.ID) {
		if l.Seq == j.Seq && e.IsFrozen(l) {
			frozen++
		}
	}
	return frozen
}

// frozenNote says which shards of a job are frozen, or returns "".
func (e *Explainer) frozenNote(j *fsm.Job) string {
	var texts []string
	for _, n := range e.Nodes.All() {
		if frozen := e.frozenOn(n, j); frozen > 0 {
			texts = append(texts, fmt.Sprintf("%s on %s, which %s", wording.Plural(frozen, "task is frozen", "tasks are frozen"), n.Name(), Yields(n)))
		}
	}
	return wording.FirstFew(texts, maxNamed, "; ")
}

// explainFrozen explains a running shard that is frozen. ok is false for all others.
func (s *Stage) explainFrozen(sh *fsm.Shard) (why, fix string, ok bool) {
	if _, frozen := sh.FrozenSince(); !frozen || s.job.Stops(s.index) {
		return "", "", false
	}
	n := s.Nodes.At(sh.Node)
	if !n.Yields() || n.Draining {
		return "", "", false
	}
	return fmt.Sprintf("is frozen on %s, which %s", n.Name(), Yields(n)), fmt.Sprintf("to go on now: %s",
		paste.Command("lanjobs node resume %s", n.Name())), true
}

// lossesTold is how often a shard must lose its work to drains before people are told.
const lossesTold = 3

// LostWork says that a shard keeps starting again because its machines are drained, yield or sleep. It returns "" if that is not so.
// Only the attempts since its last checkpoint or finished item count.
func LostWork(j *fsm.Job, stage int, sh *fsm.Shard) (text, fix string) {
	spec, h := &j.Spec.Stages[stage], sh.History()
	if len(h) < lossesTold || sh.State.Done() {
		return "", ""
	}
	times := 0
	lost := task.Millis(0)
	progress := finishedItemsUpTo(j, stage, sh)
	if sh.Checkpoint() != nil {
		progress = max(progress, sh.Extra.CheckpointBy)
	}
	for i := range h {
		if a := &h[i]; a.Outcome.End == task.EndDrained && a.Outcome.RunMillis > 0 && a.Fence > progress {
			times, lost = times+1, lost+a.Outcome.RunMillis
		}
	}
	if times < lossesTold {
		return "", ""
	}
	fixes := []string{"Let it save checkpoints (" + paste.Command("lanjobs task checkpoint") + ")"}
	if spec.OnYield != task.OnYieldFreeze && spec.OnYield != task.OnYieldFinish {
		fixes = append(fixes, "set on_yield: freeze")
	}
	return fmt.Sprintf("has lost its work %d times, %s in all, because its machine was drained, yielded or slept", times, duration.Long(lost.Seconds())),
		strings.Join(fixes, ", ") + ", or drain with --deadline."
}

// finishedItemsUpTo returns the last attempt of a batch that has finished an item before it ended, or 0. Such items became shards of their
// own, at the end of the stage.
func finishedItemsUpTo(j *fsm.Job, stage int, sh *fsm.Shard) (last task.Fence) {
	if !j.Batched(stage) {
		return 0
	}
	st := &j.Stages[stage]
	for k := st.Len() - 1; k >= max(st.Len()-maxScanned, 0); k-- {
		if in := st.At(k).DoneIn(); in != nil && st.At(*in) == sh {
			return st.At(k).Fence
		}
	}
	return 0
}

// listLostWork adds the shards that keep losing their work to l.
func (s *Stage) listLostWork(l *list, chosen func(stage, shard int) bool) {
	for k, scanned := 0, 0; k < s.stage.Len() && scanned < maxAsked; k++ {
		if sh := s.stage.At(k); sh.Tries >= lossesTold && !sh.State.Done() && chosen(s.index, k) {
			scanned++
			if text, fix := LostWork(s.job, s.index, sh); text != "" {
				l.add(s.spec.Name, "", k, text, fix)
			}
		}
	}
}
