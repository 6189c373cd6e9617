package view

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/firewall"
	"lanjobs/task/system/macos"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
	"lanjobs/transport"
)

// blocked reports whether a machine accepted no incoming connections when it last answered.
func (v *View) blocked(n *fsm.Node) bool {
	return v.members[n.Info.ID].Incoming == apitype.IncomingBlocked
}

// isBehindCut reports whether a cut, and no firewall, keeps the leader from dialling a machine. A firewall would let the machine's own
// connections out.
func (v *View) isBehindCut(id task.NodeID) bool {
	return v.members[id].BehindCut || slices.Contains(v.members[id].CutOffFrom, v.leader)
}

// wantsVote reports whether the users let a machine vote.
func wantsVote(n *fsm.Node) bool {
	isWilling := n.Info.Voter
	if n.Incarnation == 0 { // it has not sent its Info yet
		isWilling = !n.WorkerOnly
	}
	return isWilling && n.Care.Seat != fsm.NodeDemote
}

// noteIncoming adds whether a machine accepts incoming connections.
func (v *View) noteIncoming(out *apitype.NodeView, n *fsm.Node) {
	if v.away(n) {
		return
	}
	out.Incoming = v.members[n.Info.ID].Incoming
	if !v.blocked(n) {
		return
	}
	if v.members[n.Info.ID].BehindCut {
		out.Note = strings.TrimPrefix(out.Note+"; reached through a third machine", "; ")
		return
	}
	port := transport.DefaultPort
	if len(out.Addresses) > 0 {
		if addr, err := netip.ParseAddrPort(out.Addresses[0]); err == nil {
			port = int(addr.Port())
		}
	}
	out.IncomingFix = firewall.Advice(n.Name(), n.Info.OS, port) + v.macsMayBlock(n)
	out.Note = strings.TrimPrefix(out.Note+"; no incoming connections", "; ")
}

// macsMayBlock returns the advice about the Macs that call a blocked machine, or "" if there are none.
func (v *View) macsMayBlock(called *fsm.Node) string {
	var macs []string
	for _, n := range v.Nodes.Members() {
		isCaller := n.Info.ID != called.Info.ID && !v.away(n)
		if isCaller && n.Info.OS == "darwin" {
			macs = append(macs, n.Name())
		}
	}
	if len(macs) == 0 {
		return ""
	}
	return " · " + macos.MayBlockCalls(wording.FirstFew(macs, MaxNamed, ", ")) + ". For the settings, type there: " + paste.Command("lanjobs doctor")
}

// blockedNotices returns a notice for each machine that only its blocked port keeps from voting.
func (v *View) blockedNotices(nodes []apitype.NodeView) (out []string) {
	if v.hasOnlyVote() {
		return nil
	}
	for _, n := range nodes {
		if n.Incoming == apitype.IncomingBlocked && wantsVote(v.Nodes.Get(n.ID)) && len(out) < MaxNamed {
			out = append(out, v.blockedText(n)+" · or leave it so: "+paste.Command("lanjobs node demote %s", n.Name))
		}
	}
	return out
}

// blockedText says why the leader cannot dial a machine.
func (v *View) blockedText(n apitype.NodeView) string {
	if !v.isBehindCut(n.ID) {
		return n.BlockedText()
	}
	return fmt.Sprintf("%[1]s and the leader %[2]s cannot reach each other: %[1]s runs jobs through a third machine, but keeps no vote. %[3]s",
		n.Name, v.Nodes.NameOf(v.leader), apitype.CutFix)
}

// unstarted names the machines that were admitted and have not registered yet.
func (v *View) unstarted() string {
	var names []string
	for _, n := range v.Nodes.Members() {
		if n.Incarnation == 0 {
			names = append(names, n.Name())
		}
	}
	return wording.FirstFew(names, MaxNamed, ", ")
}

// fewVoters explains why a cluster has only one voter. It returns "" if three machines may vote.
func (v *View) fewVoters() string {
	machines := v.Nodes.Members()
	wanted := 0
	able := 0
	fault := "accept no incoming connections"
	for _, n := range machines {
		if wantsVote(n) {
			wanted++
			if !v.blocked(n) {
				able++
			} else if v.isBehindCut(n.Info.ID) {
				fault = "cannot be called by the leader"
			}
		}
	}
	others := "are demoted or joined with --worker"
	switch {
	case able >= 3:
		return ""
	case wanted == len(machines):
		others = fault
	case able < wanted:
		others = fault + ", " + others
	}
	return fmt.Sprintf("%d machines: 1 voter, not yet fault tolerant: that needs 3 voters, and only %d may vote (the others %s)", len(machines), able, others)
}
