package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/system/firewall"
	"lanjobs/task/text/paste"
)

// This file says what the doctor knows about a member that has not answered, and what it advises.

// seemsGone reports whether nothing suggests that a peer still runs. Only then may a finding offer lanjobs recover or lanjobs node rm
// ("no harmful advice for a machine that runs", docs/internals/laws.md).
func (n *Node) seemsGone(p Peer) bool {
	hasFailedTest := p.Err != nil && !p.Untested && !p.Late && !n.Unplugged
	isHeard := p.Away == 0 || p.Heard
	mayBeOn := p.Asleep || p.Frozen || p.Down || p.WasBlocked
	return hasFailedTest && !isHeard && !mayBeOn
}

// isSilent reports whether a peer that has announced no sleep is missing. If it is not, a failed test points at the way to its port.
func (p Peer) isSilent() bool {
	isUnanswered := p.Err != nil || p.Untested
	hasJustGone := p.Sent > 0 && p.Got == 0 && !p.Heard // gossip needs some seconds to lose a machine
	isLost := isUnanswered && (p.Away > 0 || hasJustGone)
	isStopped := p.Down && !p.WasBlocked
	isMissing := p.Frozen || isStopped || isLost
	return isMissing && !p.Asleep
}

// silence describes a silent peer.
func (p Peer) silence() string {
	switch {
	case p.Stopped:
		return p.Name + " (its node was stopped)"
	case p.Frozen:
		return p.Name + " (it is on, but its node is frozen, as in standby)"
	case p.Down:
		return p.Name + " (its port is closed: its node does not run, or a firewall refuses)"
	case p.Untested:
		return fmt.Sprintf("%s (for %s; not tested)", p.Name, p.Away.Round(time.Second))
	case p.Away == 0:
		return p.Name + " (answers neither TCP nor UDP)"
	case p.Heard:
		return p.Name + " (but it was heard a moment ago)"
	}
	return fmt.Sprintf("%s (for %s)", p.Name, p.Away.Round(time.Second))
}

// sleep describes a peer that has announced a sleep.
func (p Peer) sleep() string {
	switch {
	case p.Untested:
		return p.Name + " has announced a sleep, and was left alone"
	case p.Down:
		return p.Name + " has announced a sleep, and its port is closed: if it is awake, start lanjobs there"
	case p.SaysAsleep:
		return p.Name + " has answered that it is asleep"
	}
	return p.Name + " has announced a sleep, and does not answer"
}

// openPort says how to open the port of a peer.
func openPort(f *Facts, p Peer) string {
	return firewall.Advice(p.Name, cmp.Or(p.OS, f.OS), cmp.Or(p.Port, f.Node.Port))
}

const checkOwnNetwork = "Connect this machine to the network"

// otherSide is the harmless cure, which precedes each offer to give a machine up. From here, a machine that runs behind a new firewall or
// on another network looks like one that is off.
var otherSide = "if it is switched on, type this there, to dial from the other side: " + paste.Command("lanjobs doctor")

// silenceFix says how to bring silent peers back, and how to remove those that seem gone. A removal needs a quorum and a leader that answers.
func silenceFix(f *Facts, silent []Peer) string {
	n := f.Node
	if n.Unplugged {
		return checkOwnNetwork
	}
	isLeaderSilent := slices.ContainsFunc(silent, func(p Peer) bool { return p.Leads })
	canRemove := n.Leader && !isLeaderSilent && quorum(f).Level != apitype.LevelBad
	var names, frozen, ports, removals []string
	for _, p := range silent {
		if p.Frozen {
			frozen = append(frozen, p.Name)
			continue
		}
		names = append(names, p.Name)
		if n.seemsGone(p) && canRemove {
			removals = append(removals, "If "+p.Name+" is gone permanently: "+paste.Command("lanjobs node rm %s", p.Name))
		}
		mayBeRunning := p.WasBlocked || p.Heard || p.Down
		mayBeFirewall := mayBeRunning && !p.Stopped
		if mayBeFirewall {
			ports = append(ports, "If lanjobs runs there, open its port. "+openPort(f, p))
		}
	}
	mayBeLost := slices.ContainsFunc(silent, func(p Peer) bool { return !p.Frozen && !p.Heard })
	if canRemove && mayBeLost && len(removals) == 0 {
		removals = []string{"To remove a machine that is lost, see the text below the list in: " + paste.Command("lanjobs help lost-quorum")}
	}
	var wake []string
	if len(frozen) > 0 {
		wake = append(wake, "Wake "+roster.AndList(frozen)+" from standby")
	}
	if len(names) > 0 {
		wake = append(wake, "Wake "+roster.AndList(names)+", or start lanjobs there; "+otherSide)
	}
	fix := firstFew(slices.Concat(wake, ports, removals), " · ")
	if n.VPNAdvice != "" {
		fix += " · " + n.VPNAdvice
	}
	mayBeThisMac := f.OS == "darwin" && slices.ContainsFunc(silent, Peer.mayBeKeptAway)
	if mayBeThisMac && !n.Blocked { // otherwise localNetwork gives the advice
		fix += macsMayBlock([]string{n.Name})
	}
	return fix
}

// lostQuorumFix says what to do if too few voters answer. It offers lanjobs recover only if the voters that may still run are no majority.
// Otherwise it names the help topic, which leads there too: a voter may die in its sleep.
func lostQuorumFix(n *Node, away []string) string {
	if n.Unplugged {
		return checkOwnNetwork
	}
	var gone []string
	for _, p := range n.Peers {
		if slices.Contains(away, p.Name) && n.seemsGone(p) {
			gone = append(gone, p.Name)
		}
	}
	fix := bringBack(n, away, " or ")
	help := paste.Command("lanjobs help lost-quorum")
	mayRun, needed := len(n.Voters)-len(gone), len(n.Voters)/2+1
	if mayRun >= needed {
		return fix + "; if that is impossible: " + help
	}
	verb := "is"
	if len(gone) > 1 {
		verb = "are"
	}
	const danger = "A recovery while a missing voter still runs makes two clusters that both run the schedules"
	offer := fmt.Sprintf("Only if %s %s gone permanently: %s, then %s", roster.AndList(gone), verb, help, paste.Command("lanjobs recover"))
	return fix + "; " + otherSide + " · " + danger + ". " + offer
}

// bringBack says what to do about voters that do not count. Waking does not help one that is heard: another check names its fault.
func bringBack(n *Node, away []string, separator string) string {
	var wake, repair []string
	for _, name := range away {
		isAwake := slices.ContainsFunc(n.Peers, func(p Peer) bool { return p.Name == name && !p.Asleep && !p.isSilent() })
		if isAwake {
			repair = append(repair, name)
		} else {
			wake = append(wake, name)
		}
	}
	follow := "the advice above for " + roster.AndList(repair)
	switch {
	case len(repair) == 0:
		return "Wake " + firstFew(wake, separator)
	case len(wake) == 0:
		return "Follow " + follow
	}
	return "Wake " + firstFew(wake, separator) + "," + separator + "follow " + follow
}
