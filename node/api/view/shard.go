package view

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// ShardView returns a shard of a job. With attempts it includes the history of its attempts.
func (v *View) ShardView(j *fsm.Job, i, k int, attempts bool) task.ShardView {
	sh, spec := j.Shard(i, k), &j.Spec.Stages[i]
	out := task.ShardView{Stage: spec.Name, Shard: k, State: v.ShardState(j, i, sh), Attempt: int(sh.Tries), Failures: int(sh.Fails),
		Attempts: spec.Retry.Attempts, Token: sh.Token, Outputs: slices.Clone(sh.Outputs()), Last: v.Why().Last(sh)}
	out.Item, out.Pinned, out.Skipped = j.Item(i, k), j.PinnedTo(i, k), sh.Skipped()
	if r, ok := j.RangeOf(i, k); ok {
		out.Range = &r
	}
	if sh.Tries > 0 && sh.State != task.ShardPending {
		n := v.Nodes.At(sh.Node)
		out.Node, out.NodeName = n.Info.ID, n.Name()
	}
	if sh.Token != 0 {
		out.Execution = sh.Token.Execution()
	}
	if sh.State.Leased() {
		left := max(Seconds(sh.Due.Sub(v.Clock)), 0)
		out.LeaseSeconds = &left
		out.Progress = v.progress(sh.Token)
	}
	if out.State == StateBackoff {
		wait := Seconds(sh.Due.Sub(v.Clock))
		out.RetrySeconds = &wait
	}
	if x := sh.Extra; x != nil && x.Checkpoint.Seq > 0 {
		age := max(Seconds(v.Clock.Sub(x.CheckpointAt)), 0)
		out.CheckpointSeq, out.CheckpointAge = x.Checkpoint.Seq, &age
	}
	if attempts {
		out.History = Attempts(v.State, j, i, k)
	}
	return out
}

// States that are shown but are not a task.ShardState.
const (
	StateBackoff = "backoff"
	StateWaiting = "waiting"
	StateSkipped = "skipped"
)

func (v *View) ShardState(j *fsm.Job, i int, sh *fsm.Shard) string {
	if sh.State != task.ShardPending {
		return sh.State.String()
	}
	switch st := j.Stages[i].State; {
	case st == task.StageWaiting:
		return StateWaiting
	case st == task.StageSkipped:
		return StateSkipped
	case sh.Due > v.Clock:
		return StateBackoff
	}
	return sh.State.String()
}

func (v *View) progress(t task.Token) string {
	if !v.leads {
		return ""
	}
	return v.sessions.Progress(t)
}

// Weigh returns the approximate size of a shard in an answer, so that a page with large shards can end early.
func Weigh(s *task.ShardView) int {
	n := 400 + len(s.Item) + len(s.Why)
	for _, kv := range s.Outputs {
		n += len(kv.Name) + len(kv.Value) + 24
	}
	for i := range s.History {
		n += 400 + len(s.History[i].Tail) + len(s.History[i].Reason)
	}
	return n
}
