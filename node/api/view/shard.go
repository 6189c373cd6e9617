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
		out.History = v.attempts(j, i, k)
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

// attempts returns the attempts of a shard, the oldest first.
func (v *View) attempts(j *fsm.Job, i, k int) []task.AttemptView {
	sh := j.Shard(i, k)
	var out []task.AttemptView
	recorded := false // the history includes the success, because its exit code is not 0
	for n := range sh.History() {
		a := &sh.History()[n]
		out = append(out, v.ended(j, i, k, a))
		recorded = a.Token == sh.Token
	}
	if sh.State.Leased() || sh.State == task.ShardSucceeded && sh.Tries > 0 && !recorded {
		out = append(out, v.current(j, i, k, sh))
	}
	return out
}

// ended returns an attempt of the history.
func (v *View) ended(j *fsm.Job, i, k int, a *task.AttemptRecord) task.AttemptView {
	o := &a.Outcome
	out := task.AttemptView{Stage: j.Spec.Stages[i].Name, Shard: k, Attempt: a.Number, Node: a.Node, NodeName: NameOf(v.State, a.Node), Token: a.Token,
		Execution: a.Token.Execution(), State: string(o.End), Counted: a.Counted, Seconds: Seconds(a.Ended.Sub(a.Granted)), Reason: o.String() + o.Detail(), Tail: o.Tail}
	if o.End == task.EndExited {
		code := o.ExitCode
		out.ExitCode = &code
		out.State = task.ShardFailed.String()
		if j.Spec.Stages[i].Retry.Judge(*o) == task.VerdictSucceeded {
			out.State = task.ShardSucceeded.String()
		}
	}
	return out
}

// current returns the running or successful attempt, which is stored in the shard itself and not in the history.
func (v *View) current(j *fsm.Job, i, k int, sh *fsm.Shard) task.AttemptView {
	n := v.Nodes.At(sh.Node)
	out := task.AttemptView{Stage: j.Spec.Stages[i].Name, Shard: k, Attempt: int(sh.Tries), Node: n.Info.ID, NodeName: n.Name(), Token: sh.Token,
		Execution: sh.Token.Execution(), State: sh.State.String(), Seconds: Seconds(v.Clock.Sub(sh.Granted))}
	if sh.State == task.ShardSucceeded {
		zero := 0
		out.ExitCode, out.Seconds, out.Reason = &zero, Seconds(sh.Ended.Sub(sh.Granted)), "exit 0"
	}
	return out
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
