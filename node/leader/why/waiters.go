package why

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/wording"
)

// This file finds a likely deadlock: every slot has a task that waits for a job of its own, and that job waits for a slot. The ledger does
// not know which task has submitted a job, so this is a guess.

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
