package why

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// This file finds a likely deadlock: every slot, or every place in a queue, has a task that waits for a job of its own, and that job waits
// for such a slot or place. The ledger does not know which task has submitted a job, so this is a guess.

// listWaiters adds a row if all tasks in the slots of the busy machines may be waiting for the stage's job. It reports whether it has.
func (s *Stage) listWaiters(l *list, a *answer) bool {
	if awaitedRoom(a) != forSlot || s.spec.Resources.NoSlot || s.job.Active() > 0 {
		return false
	}
	var names []string
	for _, m := range a.machines {
		for _, lease := range s.Leases.Of(m.node.Info.ID) {
			if !m.isBusy() || lease.NoSlot {
				continue
			}
			holder := s.Jobs.BySeq(lease.Seq).Spec
			if !s.mayBeAwaitedBy(&holder.Stages[lease.Ref.Stage]) {
				return false
			}
			if !slices.Contains(names, holder.Name) {
				names = append(names, holder.Name)
			}
		}
	}
	if len(names) == 0 {
		return false
	}
	l.add(s.spec.Name, "", -1, "all slots are held by tasks of "+wording.FirstFew(names, maxNamed, ", "),
		"if they only wait for jobs such as this one, they need no slot: submit them again with --set resources.slot=false")
	return true
}

var submitsJobs = lazy.Regexp(`\blanjobs(\.exe)?"? +(run|submit)\b`)

// mayBeAwaitedBy reports whether a task of another stage may have submitted this stage's job. A tool such as make submits attached steps
// from a file that the cluster never sees. Steps that fill the slots are just the other steps of the same build.
func (s *Stage) mayBeAwaitedBy(holder *task.StageSpec) bool {
	mayBeTool := s.spec.StartsOnce() && !holder.StartsOnce()
	return mayBeTool || submitsJobs().MatchString(holder.Run+" "+strings.Join(holder.Command, " "))
}

// listQueueWaiters adds a row if all tasks that fill the stage's queue may be waiting for its job. It reports whether it has.
func (s *Stage) listQueueWaiters(l *list, a *answer) bool {
	if s.job.Schedule != "" || s.job.Active() > 0 {
		return false
	}
	var holders []string
	for _, lease := range s.leasesInTheWay(a) {
		holder := s.Jobs.BySeq(lease.Seq)
		ranAtSubmit := holder.Shard(lease.Ref.Stage, lease.Ref.Shard).Granted <= s.stage.Opened
		if !ranAtSubmit || holder.Spec.Name == s.job.Spec.Name || !s.mayBeAwaitedBy(&holder.Spec.Stages[lease.Ref.Stage]) {
			return false
		}
		holders = append(holders, fmt.Sprintf("%s (%s)", holder.ID, holder.Spec.Name))
	}
	if len(holders) == 0 {
		return false
	}
	slices.Sort(holders)
	names := wording.FirstFew(slices.Compact(holders), maxNamed, ", ")
	l.add(s.spec.Name, "", -1, fmt.Sprintf("queue %s is held by %s, which may have submitted this job", s.job.Queue(), names),
		"if it waits for this job, neither can go on: let it submit to another queue, and type "+paste.Command("lanjobs cancel %s", s.job.ID))
	return true
}

// leasesInTheWay returns the leases of the stage's queue that must end before a shard can start. It returns none if the shard does not depend
// on a limit of its queue.
func (s *Stage) leasesInTheWay(a *answer) (leases []*fsm.Lease) {
	add := func(lease *fsm.Lease) {
		holder := s.Jobs.BySeq(lease.Seq)
		if holder.Queue() == s.job.Queue() && !holder.Spec.IsLauncher() && !holder.Spec.IsExec() {
			leases = append(leases, lease)
		}
	}
	if q := s.Queues.Get(s.job.Queue()); !q.Paused && q.Room() == 0 {
		s.Leases.Each(add)
		return leases
	}
	for _, m := range a.machines {
		switch {
		case m.kind == plan.KindPerMachine:
			for _, lease := range s.Leases.Of(m.node.Info.ID) {
				add(lease)
			}
		case m.isBusy():
			return nil
		}
	}
	return leases
}
