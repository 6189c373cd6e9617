package view

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// startedMembers returns the members that have started at least once, with all their labels.
func (v *View) startedMembers() []task.NodeInfo {
	if v.started == nil {
		for _, n := range v.Nodes.Members() {
			if n.Incarnation > 0 {
				v.started = append(v.started, n.Labelled())
			}
		}
	}
	return v.started
}

// fitting returns up to limit members that may run a stage of a schedule, online or not.
func (v *View) fitting(s *fsm.Schedule, stage, limit int) (ids []task.NodeID) {
	members := v.startedMembers()
	for i := 0; i < len(members) && len(ids) < limit; i++ {
		if fsm.Fits(&members[i], s.Spec.Queue, &s.Spec.Stages[stage]) {
			ids = append(ids, members[i].ID)
		}
	}
	return ids
}

// neededNodes returns the members without which a schedule cannot run.
func (v *View) neededNodes(s *fsm.Schedule) (ids []task.NodeID) {
	for stage := range s.Spec.Stages {
		if fit := v.fitting(s, stage, 2); len(fit) == 1 && !slices.Contains(ids, fit[0]) {
			ids = append(ids, fit[0])
		}
	}
	return ids
}

// isStranded reports whether a schedule has a stage that no member may run, for example because its machine has left.
func (v *View) isStranded(s *fsm.Schedule) bool {
	for stage := range s.Spec.Stages {
		if len(v.fitting(s, stage, 1)) == 0 {
			return len(v.startedMembers()) > 0
		}
	}
	return false
}

// lacksMachine reports whether a schedule is stranded, or has a stage whose machines are all drained.
func (v *View) lacksMachine(s *fsm.Schedule) bool {
	members := v.startedMembers()
	for i := range s.Spec.Stages {
		takesWork := func(m task.NodeInfo) bool {
			return !v.Nodes.Get(m.ID).Draining && fsm.Fits(&m, s.Spec.Queue, &s.Spec.Stages[i])
		}
		if !slices.ContainsFunc(members, takesWork) {
			return len(members) > 0
		}
	}
	return false
}

// strandedNotice returns a notice if there are schedules that are due to run, but have no machine.
func (v *View) strandedNotice() []string {
	var names []string
	for _, s := range v.Schedules.All() {
		if !s.Paused && v.isStranded(s) && v.ScheduleView(s, 0).State == ScheduleActive {
			names = append(names, s.Name)
		}
		if len(names) > MaxNamed {
			break
		}
	}
	if len(names) == 0 {
		return nil
	}
	named := wording.FirstFew(names[:min(len(names), MaxNamed)], MaxNamed, ", ")
	if len(names) > MaxNamed {
		named += " and more"
	}
	return []string{"No machine of the cluster can run these schedules: " + named + ". Why: " + paste.Command("lanjobs schedule show %s", names[0])}
}
