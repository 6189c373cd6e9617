package view

import (
	"cmp"
	"maps"
	"slices"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// This file finds the machine on which a cluster depends because some of its members cannot reach each other.

// connectedBy returns the names of two voters that cannot reach each other, if the cluster would lose its majority without a machine for
// that reason. Otherwise it returns nil.
func (v *View) connectedBy(middle task.NodeID) []string {
	hasCut := func(id task.NodeID) bool { return len(v.members[id].CutOffFrom) > 0 }
	if !slices.ContainsFunc(v.voters.ids, hasCut) {
		return nil
	}
	isLeft := func(m Member) bool { return m.ID != middle && m.Away == 0 }
	var machines, voters []Member
	for _, id := range slices.Sorted(maps.Keys(v.members)) {
		if m := v.members[id]; isLeft(m) {
			machines = append(machines, m)
			if slices.Contains(v.voters.ids, id) {
				voters = append(voters, m)
			}
		}
	}
	if len(voters) < v.voters.needed() { // no cut is needed to explain that
		return nil
	}
	var pair []string
	for _, candidate := range voters {
		unreached := slices.DeleteFunc(slices.Clone(voters), func(other Member) bool { return canTalk(candidate, other, machines) })
		if len(voters)-len(unreached) >= v.voters.needed() {
			return nil
		}
		pair = []string{candidate.name(v.State), unreached[0].name(v.State)}
	}
	slices.Sort(pair)
	return pair
}

// canTalk reports whether two members are connected directly, or through one of the relays.
func canTalk(a, b Member, relays []Member) bool {
	reachesBoth := func(relay Member) bool {
		return !slices.Contains(a.CutOffFrom, relay.ID) && !slices.Contains(b.CutOffFrom, relay.ID)
	}
	return !slices.Contains(a.CutOffFrom, b.ID) || slices.ContainsFunc(relays, reachesBoth)
}

// dependency says on which machine the cluster depends because of a cut, or returns "".
func (v *View) dependency() string {
	for _, n := range v.Nodes.Members() {
		if pair := v.connectedBy(n.Info.ID); pair != nil {
			return apitype.NodeView{Name: n.Name(), Connects: pair}.ConnectsText()
		}
	}
	return ""
}

// tolerance says how many failures of a kind the cluster survives, or on which machine it depends.
func (v *View) tolerance(failure string) string {
	return cmp.Or(v.dependency(), survives(v.voters.spare(), failure))
}
