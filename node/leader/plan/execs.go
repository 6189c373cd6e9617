package plan

import (
	"lanjobs/fsm"
	"lanjobs/task"
)

// PlaceExecs returns a grant for each waiting exec whose machine has an open request for work. Place never sees an exec: it has only one
// machine, and takes nothing from other jobs.
func PlaceExecs(s *fsm.State, asksForWork func(task.NodeID) bool) (grants []fsm.Command) {
	for _, seq := range s.Jobs.Execs() {
		j := s.Jobs.BySeq(seq)
		if j.Cancelling || j.Grantable(0) == 0 {
			continue
		}
		n, problem := s.NodeForExec(j.Spec)
		if problem == nil && asksForWork(n.Info.ID) {
			grants = append(grants, &fsm.Grant{Node: n.Info.ID, Incarnation: n.Incarnation, Job: j.ID, Shards: []int{0}})
		}
	}
	return grants
}
