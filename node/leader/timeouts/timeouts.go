package timeouts

import (
	"cmp"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

// ExpireLeases returns a command that ends the leases whose deadline has passed.
func ExpireLeases(v *plan.View) []fsm.Command {
	lapsed := v.State.Leases.Lapsed(v.Now)
	if len(lapsed) == 0 {
		return nil
	}
	return []fsm.Command{&fsm.Expire{Fences: lapsed}}
}

// MarkOffline returns commands that mark unresponsive nodes as offline. A node comes back online by registering again.
func MarkOffline(v *plan.View) (out []fsm.Command) {
	for _, n := range v.State.Nodes.All() {
		if n.Online && n.Incarnation > 0 && v.Nodes[n.Info.ID].Silent {
			reason := "no answer for 1 minute"
			if n.Stopped() {
				reason = fsm.ReasonStopped
			}
			out = append(out, &fsm.SetOnline{Node: n.Info.ID, Reason: reason})
		}
	}
	return out
}

// maxCollect limits how many jobs one log entry deletes or times out, so that the entry stays small.
const maxCollect = 200

// CollectJobs returns a command that deletes finished jobs that are past their retention or above the job limit. It may scan all jobs, so call it
// rarely. more is true if further jobs may be left to delete.
func CollectJobs(v *plan.View) (out []fsm.Command, more bool) {
	c := v.State.NextCollectJobs(v.Uptime, maxCollect)
	if len(c.Jobs) > 0 {
		out = append(out, c)
	}
	return out, len(c.Jobs) == maxCollect
}

// ExpireJobs returns commands that stop the jobs whose start_within or deadline has passed.
func ExpireJobs(v *plan.View) []fsm.Command {
	var out []fsm.Command
	for _, id := range v.State.Jobs.Overdue(v.Uptime) {
		if len(out) == maxCollect {
			break // the next call handles the remaining jobs
		}
		out = append(out, &fsm.ExpireJob{Job: id})
	}
	return out
}

// StopOrder returns why a running shard must stop, and its grace period; ok is false if it may keep running.
func StopOrder(s *fsm.State, now task.Instant, l *fsm.Lease) (reason task.StopReason, grace task.Millis, ok bool) {
	j := s.Jobs.BySeq(l.Seq)
	grace = j.Spec.Stages[l.Ref.Stage].Lease.StopGrace
	if reason, grace, ok := cancelOrder(j, l.Ref); ok {
		return reason, grace, true
	}
	if n := s.Nodes.Get(l.Node); n.Draining && n.DrainUntil <= now && !j.Spec.IsExec() { // an exec ends with its target
		return task.StopDrain, grace, true
	}
	if j.Shard(l.Ref.Stage, l.Ref.Shard).Move().Stopped == l.Fence {
		return task.StopMove, grace, true
	}
	return "", 0, false
}

// cancelOrder reports whether a running shard must stop because it is cancelled: alone, with its job, or with its stage. It also returns
// the reason and the grace period. The shortest grace period counts.
func cancelOrder(j *fsm.Job, ref task.ShardRef) (reason task.StopReason, grace task.Millis, ok bool) {
	own := j.Spec.Stages[ref.Stage].Lease.StopGrace
	grace = own
	if j.Stops(ref.Stage) {
		grace = cmp.Or(j.CancelGrace, own)
	}
	stopsWithOthers := j.Stops(ref.Stage) || j.Stages[ref.Stage].Stopping
	mark := j.Shard(ref.Stage, ref.Shard).Cancel()
	switch {
	case mark == nil:
		return task.StopCancel, grace, stopsWithOthers
	case stopsWithOthers:
		return task.StopCancel, min(grace, cmp.Or(mark.Grace, own)), true
	case mark.Grace == task.NoGrace: // it must not even save its results
		return task.StopCancel, task.NoGrace, true
	}
	return task.StopCancelTask, cmp.Or(mark.Grace, own), true
}

// NextDrain returns the earliest time at which attempts on a draining node must stop.
func NextDrain(s *fsm.State, now task.Instant) (at task.Instant, ok bool) {
	for _, n := range s.Nodes.All() {
		stopsLater := n.Draining && n.DrainUntil > now && len(s.Leases.Of(n.Info.ID)) > 0
		if stopsLater && (!ok || n.DrainUntil < at) {
			at, ok = n.DrainUntil, true
		}
	}
	return at, ok
}
