package view

import (
	"lanjobs/fsm"
	"lanjobs/task"
)

// Attempts returns the attempts of a shard, the oldest first.
func Attempts(s *fsm.State, j *fsm.Job, i, k int) []task.AttemptView {
	sh := j.Shard(i, k)
	var out []task.AttemptView
	recorded := false // the history includes the success, because its exit code is not 0
	for n := range sh.History() {
		a := &sh.History()[n]
		out = append(out, endedAttempt(s, j, i, k, a))
		recorded = a.Token == sh.Token
	}
	if sh.State.Leased() || sh.State == task.ShardSucceeded && sh.Tries > 0 && !recorded {
		out = append(out, currentAttempt(s, j, i, k, sh))
	}
	return out
}

// endedAttempt returns an attempt of the history.
func endedAttempt(s *fsm.State, j *fsm.Job, i, k int, a *task.AttemptRecord) task.AttemptView {
	o := &a.Outcome
	out := task.AttemptView{Stage: j.Spec.Stages[i].Name, Shard: k, Attempt: a.Number, Node: a.Node, NodeName: NameOf(s, a.Node), Token: a.Token,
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

// currentAttempt returns the running or successful attempt, which is stored in the shard itself and not in the history.
func currentAttempt(s *fsm.State, j *fsm.Job, i, k int, sh *fsm.Shard) task.AttemptView {
	n := s.Nodes.At(sh.Node)
	out := task.AttemptView{Stage: j.Spec.Stages[i].Name, Shard: k, Attempt: int(sh.Tries), Node: n.Info.ID, NodeName: n.Name(), Token: sh.Token,
		Execution: sh.Token.Execution(), State: sh.State.String(), Seconds: Seconds(s.Clock.Sub(sh.Granted))}
	if sh.State == task.ShardSucceeded {
		zero := 0
		out.ExitCode, out.Seconds, out.Reason = &zero, Seconds(sh.Ended.Sub(sh.Granted)), "exit 0"
	}
	return out
}
