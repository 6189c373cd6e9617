package view

import (
	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// LeaseViews describes the attempts that a machine holds, the oldest first.
func (v *View) LeaseViews(n *fsm.Node) []apitype.LeaseView {
	leases := v.Leases.Of(n.Info.ID)
	out := task.Map(leases, v.leaseView)
	// The leader hears late of the start of a very short task. A machine starts them in order, so the oldest ones have the free slots.
	free := n.Info.Slots
	var unconfirmed []int
	for i, l := range leases {
		switch {
		case l.NoSlot:
		case out[i].State == task.ShardRunning.String():
			free--
		default:
			unconfirmed = append(unconfirmed, i)
		}
	}
	for place, i := range unconfirmed {
		out[i].Queued = place >= free
	}
	return out
}

func (v *View) leaseView(l *fsm.Lease) apitype.LeaseView {
	j := v.Jobs.BySeq(l.Seq)
	i := l.Ref.Stage
	k := l.Ref.Shard
	elapsed := v.Why().ClockNow().Sub(j.Shard(i, k).Granted)
	out := apitype.LeaseView{Job: j.ID, JobName: j.Spec.Name, ShardView: v.ShardView(j, i, k, false), By: j.By, Schedule: j.Schedule,
		ElapsedSeconds: new(elapsed.Seconds())}
	if launcher := v.Jobs.Get(j.Spec.Parent.Job); launcher != nil {
		out.Schedule = launcher.Schedule
	}
	out.Why, _ = v.Why().Stage(j, i).Shard(k)
	out.IfYielded = ifYielded(&j.Spec.Stages[i], &out.ShardView, elapsed.Duration())
	return out
}
