package plan

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// minCopySpace is how much free disk space a machine needs to get copies of other machines' output.
const minCopySpace = 2 << 10 // MiB

// LogBackup returns the machine that gets copies of what tasks print on a machine; "" if there is no other. now is the present one, which stays
// unless it is silent or refuses them. load returns the last heartbeat of a machine.
func LogBackup(s *fsm.State, load func(task.NodeID) task.Load, of, now task.NodeID, refuses bool) task.NodeID {
	usable := func(n *fsm.Node) bool {
		l := load(n.Info.ID)
		return n.Info.ID != of && !(refuses && n.Info.ID == now) && n.Online && n.Gone == "" && l.Disk == "" && (l.DiskFreeMB == 0 || l.DiskFreeMB >= minCopySpace)
	}
	if n := s.Nodes.Get(now); n != nil && usable(n) {
		return now
	}
	source := s.Nodes.Get(of)
	var best *fsm.Node
	for _, n := range s.Nodes.All() {
		if usable(n) && (best == nil || source != nil && compareKeepers(s, load, source, n, best) < 0) {
			best = n
		}
	}
	if best == nil {
		return ""
	}
	return best.Info.ID
}

// Keepers returns all other machines in the order in which they are asked to keep a second copy of a machine's files. The home of the job
// comes first, because somebody there waits for the results.
func Keepers(s *fsm.State, load func(task.NodeID) task.Load, of task.NodeID, job task.JobID) []*fsm.Node {
	source, j := s.Nodes.Get(of), s.Jobs.Get(job)
	if source == nil {
		return nil
	}
	abroad := func(n *fsm.Node) int {
		if j != nil && j.Spec.Home.Node == n.Info.ID {
			return 0
		}
		return 1
	}
	others := slices.DeleteFunc(slices.Clone(s.Nodes.All()), func(n *fsm.Node) bool { return n.Info.ID == of })
	slices.SortStableFunc(others, func(a, b *fsm.Node) int { return cmp.Or(abroad(a)-abroad(b), compareKeepers(s, load, source, a, b)) })
	return others
}

// compareKeepers is negative if a is a better place than b for copies from a machine. A second node on the same hardware is the worst,
// since it goes off together with the first. A laptop often leaves.
func compareKeepers(s *fsm.State, load func(task.NodeID) task.Load, source, a, b *fsm.Node) int {
	rank := func(n *fsm.Node) (r int) {
		if n.Info.Host != "" && n.Info.Host == source.Info.Host {
			r += 2
		}
		if n.Laptop() {
			r++
		}
		return r
	}
	// Presence in steps of 5 %, so that a few minutes do not decide against the machine with the most space.
	often := func(n *fsm.Node) int { return int(20 * n.Presence(s.Led)) }
	return cmp.Or(rank(a)-rank(b), often(b)-often(a), load(b.Info.ID).DiskFreeMB-load(a.Info.ID).DiskFreeMB)
}
