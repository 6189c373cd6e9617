package apitype

import (
	"slices"

	"lanjobs/task"
)

// TooOld returns the members that are too old to work with this version. A status gives only the lowest level among the members, so the
// result lacks those of a higher level.
func (v *ClusterView) TooOld() []NodeView {
	if !task.TooOld(v.Level) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(v.Nodes), func(n NodeView) bool { return !v.isOldest(&n) })
}

// OldLeaderProblem returns an error if the leader is too old to work with this version, and otherwise nil.
func (v *ClusterView) OldLeaderProblem() *task.Problem {
	for _, n := range v.TooOld() {
		if n.ID == v.Leader {
			return task.OldClusterProblem("the leader "+n.Name, n.Version)
		}
	}
	return nil
}

// VersionProblem returns an error if the cluster's level is too low for a command of this version, and otherwise nil.
func (v *ClusterView) VersionProblem() *task.Problem {
	if p := v.OldLeaderProblem(); p != nil {
		return p
	}
	for _, n := range v.TooOld() {
		if n.ID == v.Self && n.Version == v.Version { // with another version, it was upgraded and has not registered yet
			return task.OldMemberProblem(n.Name, n.Version)
		}
	}
	return v.LevelProblem()
}

// LevelProblem returns an error that names an old machine if the cluster's level is too low for this version, and otherwise nil.
func (v *ClusterView) LevelProblem() *task.Problem {
	if p := v.OldLeaderProblem(); p != nil {
		return p
	}
	if old := v.TooOld(); len(old) > 0 {
		return task.HeldBackProblem(old[0].Name, old[0].Version)
	}
	return nil
}
