package view

import (
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// overdue is how long the leader may hear nothing from a machine before views show it as silent. A working machine calls at least every
// 10 s. The ledger waits a whole minute, because it acts on a silence; a view only shows it.
const overdue = 12 * time.Second

// handOverTime is how long a leader that has passed its role on needs to call its successor.
const handOverTime = 500 * time.Millisecond

// isOverdue reports whether a machine should have called the leader by now. Only the leader knows that.
func (v *View) isOverdue(id task.NodeID) bool {
	seen, heard := v.seen(id)
	isLostLeader := id == v.former && !heard && seen.Ago >= handOverTime // its silence has caused the election
	n := v.Nodes.Get(id)
	isStopped := v.leads && n != nil && n.Stopped()
	return isStopped || isLostLeader || seen.Ago >= overdue
}

// hasCalledWithin reports whether a machine's last call to the leader is more recent than a duration. A call after gossip has lost the
// machine proves that it is back, or that only gossip fails.
func (v *View) hasCalledWithin(id task.NodeID, d time.Duration) bool {
	seen, heard := v.seen(id)
	n := v.Nodes.Get(id)
	isOnline := n != nil && n.Online // the last call of a machine that goes to sleep proves nothing
	return isOnline && heard && seen.Ago < d
}

// noticedAway returns how long a member has not answered, if this member knows that before gossip does. Otherwise it returns 0.
func (v *View) noticedAway(id task.NodeID, leaderless time.Duration) time.Duration {
	if id == v.self {
		return 0
	}
	if v.isOverdue(id) {
		seen, _ := v.seen(id)
		return seen.Ago
	}
	if id == v.former && leaderless < electionTime { // after that time, the fault may as well be in this member's own network
		return leaderless
	}
	return 0
}

// stopped reports whether a machine is absent because its node was stopped.
func (v *View) stopped(n *fsm.Node) bool {
	seen, _ := v.seen(n.Info.ID)
	wasStopped := n.Stopped() && (v.leads || v.Silent(n))
	return wasStopped && n.Gone == "" && !v.asleep(n) && seen.Refusal == ""
}

// unheard returns the time since the last contact with each machine that does not answer, including removed ones.
func (v *View) unheard() map[task.NodeID]time.Duration {
	if v.absent == nil {
		v.absent = map[task.NodeID]time.Duration{}
		for _, n := range v.Nodes.All() {
			if ago, absent := v.lastContact(n); absent {
				v.absent[n.Info.ID] = ago
			}
		}
	}
	return v.absent
}

// away reports whether a machine does not answer. It knows this up to a minute before Silent does.
func (v *View) away(n *fsm.Node) bool {
	_, absent := v.unheard()[n.Info.ID]
	return absent
}

// lastContact returns how long ago a machine was last heard from, as far as this member knows, and whether it is absent.
func (v *View) lastContact(n *fsm.Node) (ago time.Duration, absent bool) {
	seen, heard := v.seen(n.Info.ID)
	gossip := v.members[n.Info.ID].Away
	// A new leader gives a machine time to call. A voter gets none, because the health of the cluster counts it as away already.
	getsTime := v.leads && seen.Ago < gossip && !slices.Contains(v.voters.ids, n.Info.ID)
	lost := gossip > 0 && !getsTime
	isUnheard := n.Info.ID != v.self && (lost || v.isOverdue(n.Info.ID))
	absent = n.Gone != "" || v.Silent(n) || isUnheard
	if heard {
		return seen.Ago, absent
	}
	ago = max(seen.Ago, gossip)
	if !n.Online {
		ago = max(ago, v.Ago(n.Since))
	}
	return ago, absent
}

// absences returns the members that hold work and stopped answering without announcing a sleep.
func (v *View) absences() (out []apitype.Absence) {
	for _, n := range v.Nodes.Members() {
		if v.away(n) && !v.asleep(n) {
			if a := v.Why().AbsenceOf(n); a != nil {
				out = append(out, *a)
			}
		}
	}
	return out
}

// LastHeard returns when the machine of a leased shard was last heard from. It returns 0 if the machine answers.
func (v *View) LastHeard(sh *fsm.Shard) task.Instant {
	ago, absent := v.unheard()[v.Nodes.At(sh.Node).Info.ID]
	if !absent {
		return 0
	}
	return max(v.Clock.Add(-task.MillisOf(ago)), sh.Renewed, sh.Granted)
}
