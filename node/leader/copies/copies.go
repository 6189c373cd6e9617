package copies

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// minCopySpace is the free disk space in MiB that a machine needs to store backups of other machines' task logs.
const minCopySpace = 2 << 10

// slowLink is the rate in bytes a second below which a machine keeps copies only if no other can.
const slowLink = 5 << 20

// MaxNear is among how many machines the place of a copy is chosen. Without a limit, the best machine of a large cluster would get the
// copies of all.
const MaxNear = 9

// Near returns up to MaxNear usable machines that follow a machine in the ledger's list, which counts as a ring. They are in the order of
// that list.
func Near(s *fsm.State, of task.NodeID, usable func(*fsm.Node) bool) []*fsm.Node {
	all := s.Nodes.All()
	at := slices.Index(all, s.Nodes.Get(of))
	take := func(list []*fsm.Node, most int) (some []*fsm.Node) {
		for i := 0; i < len(list) && len(some) < most; i++ {
			if usable(list[i]) {
				some = append(some, list[i])
			}
		}
		return some
	}
	later := take(all[at+1:], MaxNear)
	return append(take(all[:max(at, 0)], MaxNear-len(later)), later...)
}

// LogBackup chooses the machine that backs up another machine's task logs, or returns "" if none can. The argument now is the
// current backup machine, which is kept unless it is unavailable, no longer near, or refuses the logs. report returns what a
// machine has last reported.
func LogBackup(s *fsm.State, report func(task.NodeID) Report, of, now task.NodeID, refuses bool) task.NodeID {
	near := Near(s, of, func(n *fsm.Node) bool {
		l := report(n.Info.ID)
		hasSpace := l.DiskFreeMB == 0 || l.DiskFreeMB >= minCopySpace // 0 means unknown
		return isAvailable(n, l) && hasSpace
	})
	if !refuses && slices.Contains(near, s.Nodes.Get(now)) {
		return now
	}
	source := s.Nodes.Get(of)
	var best *fsm.Node
	for _, n := range near {
		if n.Info.ID == now {
			continue
		}
		if best == nil || source != nil && compareKeepers(s, report, source, n, best) < 0 {
			best = n
		}
	}
	if best == nil {
		return ""
	}
	return best.Info.ID
}

// Report is what a machine has last told the leader about itself.
type Report struct {
	task.Load
	Frozen bool // it hardly runs, so tasks would wait for their copies
}

// CanStore reports whether the machine can take a copy now, provided that it is online.
func (r Report) CanStore() bool { return r.Disk == "" && !r.Frozen }

func isAvailable(n *fsm.Node, r Report) bool {
	return n.Online && !n.Stopped() && n.Gone == "" && r.CanStore()
}

// Keepers ranks the other machines as places for a backup copy of a machine's result files. The machine on which the job was submitted comes
// first, because the user will download the results there. Those that are near follow.
func Keepers(s *fsm.State, report func(task.NodeID) Report, of task.NodeID, job task.JobID) []*fsm.Node {
	source, j := s.Nodes.Get(of), s.Jobs.Get(job)
	if source == nil {
		return nil
	}
	near := Near(s, of, func(n *fsm.Node) bool { return isAvailable(n, report(n.Info.ID)) })
	distance := func(n *fsm.Node) int {
		switch {
		case j != nil && j.Spec.Home.Node == n.Info.ID:
			return 0
		case slices.Contains(near, n):
			return 1
		}
		return 2
	}
	others := slices.DeleteFunc(slices.Clone(s.Nodes.All()), func(n *fsm.Node) bool { return n.Info.ID == of })
	slices.SortStableFunc(others, func(a, b *fsm.Node) int {
		return cmp.Or(distance(a)-distance(b), compareKeepers(s, report, source, a, b))
	})
	return others
}

// compareKeepers returns a negative number if a is a better backup location than b. A node on the same computer as the source is worst,
// because both fail together. Next worst is a machine behind a slow link, for which shards would wait, and then a laptop, which is
// often offline.
func compareKeepers(s *fsm.State, report func(task.NodeID) Report, source, a, b *fsm.Node) int {
	rank := func(n *fsm.Node) (r int) {
		if n.Info.Host != "" && n.Info.Host == source.Info.Host {
			r += 4
		}
		if rate := s.Speeds.Rate(source.Info.ID, n.Info.ID, s.Uptime); rate > 0 && rate < slowLink {
			r += 2
		}
		if n.Laptop() {
			r++
		}
		return r
	}
	// Compare uptime in steps of 5%, so that free disk space decides between machines with similar uptime.
	often := func(n *fsm.Node) int { return int(20 * n.Presence(s.Uptime)) }
	return cmp.Or(rank(a)-rank(b), often(b)-often(a), report(b.Info.ID).DiskFreeMB-report(a.Info.ID).DiskFreeMB)
}
