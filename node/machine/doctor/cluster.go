package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/system/firewall"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// clockWarn is the difference between two machines' clocks above which the doctor warns.
const clockWarn = 30 * time.Second

func binary(f *Facts) apitype.Finding {
	if f.Node == nil || !f.Node.Member {
		return ok(f.Version)
	}
	var others, tooOld []string
	for _, p := range f.Node.Peers {
		if p.Version != "" && p.Version != f.Version {
			others = append(others, p.Name+" "+p.Version)
		}
		if p.TooOld {
			tooOld = append(tooOld, p.Name+" "+p.Version)
		}
	}
	if len(tooOld) > 0 {
		return bad(fmt.Sprintf("%s here, which works only with %s or later; %s", f.Version, task.OldestRelease, firstFew(tooOld, ", ")),
			"Type on each of those machines: "+paste.Command("lanjobs stop")+" · Then on each, with the new program: "+paste.Command("lanjobs restart")+" · For services: "+paste.Command("lanjobs help upgrade"))
	}
	if len(others) > 0 {
		return warn(fmt.Sprintf("%s here; %s", f.Version, firstFew(others, ", ")), "Install the same version everywhere: "+paste.Command("lanjobs help upgrade"))
	}
	return ok(fmt.Sprintf("%s; whole cluster %s", f.Version, f.Version))
}

func clock(f *Facts) apitype.Finding {
	var far, told []string
	for _, p := range f.Node.Peers {
		switch {
		case !p.HasClock:
		case p.Ahead.Abs() > clockWarn:
			word := "ahead of"
			if p.Ahead < 0 {
				word = "behind"
			}
			far = append(far, fmt.Sprintf("%s is %s %s %s", p.Name, Apart(p.Ahead), word, f.Node.Name))
		default:
			told = append(told, p.Name)
		}
	}
	switch {
	case len(far) > 0:
		fix := paste.Line(byOS(f.OS, "sudo timedatectl set-ntp true", "sudo sntp -sS time.apple.com", "w32tm /resync"))
		return warn(firstFew(far, ", ")+". Schedules use the time that most machines agree on; leases are not affected.", fix+", on the machine whose clock is wrong")
	case len(told) > 0:
		return ok("the clock is within 30 s of " + roster.Names(told))
	case len(f.Node.Peers) == 0:
		return ok("there is no other machine to compare with")
	}
	return unknown("no other machine reported its time")
}

// Apart describes how far apart two clocks are.
func Apart(d time.Duration) string {
	const day, year = 24 * time.Hour, 365 * 24 * time.Hour
	d = d.Abs()
	switch {
	case d >= 2*year:
		return fmt.Sprintf("%d years", d/year)
	case d >= 2*day:
		return fmt.Sprintf("%d days", d/day)
	}
	return d.Round(time.Second).String()
}

// sameRouter ends the advice about a blocked port. No test can tell a firewall from a router.
const sameRouter = " · Behind a second router or on a guest network, connect it to the same router as the others"

// isStalled reports whether a test of the peer has failed although its port is open.
func (p Peer) isStalled() bool {
	hasFailed := p.Err != nil && !p.Late || p.Blocked
	return p.Stalls && hasFailed && p.wasReachable()
}

// wasReachable reports whether the peer was tested, and is neither asleep nor missing.
func (p Peer) wasReachable() bool { return !p.Asleep && !p.Untested && !p.isSilent() }

// isCutOffFrom reports whether neither this machine nor a peer can call the other, while a third one can call this machine. A firewall
// on the peer would let its own calls out, and one on this machine would stop the third too.
func (n *Node) isCutOffFrom(p Peer) bool {
	failsBothWays := p.CutOff || p.Blocked && p.Detour
	isCalled := slices.ContainsFunc(n.Peers, func(other Peer) bool { return other.Reached > 0 })
	return failsBothWays && p.Reached == 0 && isCalled && p.wasReachable()
}

// ports checks whether the cluster port is reached in both directions, by TCP and UDP.
func ports(f *Facts) apitype.Finding {
	n := f.Node
	if !n.Member {
		return ok("this machine only: nothing listens on the network")
	}
	if n.Unplugged && len(n.Peers) > 0 {
		return bad("this machine is not connected to a network", checkOwnNetwork)
	}
	var tcp, blocked, udp, late, sought, fixes, fine, tcpOnly []string
	var stalled, cutOff []string
	stallFixes := []string{apitype.StallFix}
	here := firewall.Advice(n.Name, f.OS, n.Port)
	for _, p := range n.Peers {
		if p.TooOld { // it refuses the test, and the check of versions names it
			continue
		}
		there := openPort(f, p)
		if p.isStalled() {
			stalled = append(stalled, p.Name)
			if p.OS == "darwin" { // the firewall of macOS accepts connections for the programs that it blocks
				stallFixes = append(stallFixes, there)
			}
			continue
		}
		if n.isCutOffFrom(p) {
			cutOff = append(cutOff, p.Name)
			continue
		}
		if p.Blocked {
			blocked, fixes = append(blocked, p.Name), append(fixes, there)
		}
		switch {
		case p.Asleep && p.Sought:
			sought, fixes = append(sought, p.Name), append(fixes, here)
		case p.Asleep, p.Untested, p.isSilent(): // the network check reports machines that are away
		case p.Late:
			late = append(late, p.Name)
		case p.Err != nil:
			tcp = append(tcp, fmt.Sprintf("%s cannot be reached from this machine: %v", p.Name, p.Err))
			fixes = append(fixes, there)
		case p.Detour:
			blocked, fixes = append(blocked, n.Name), append(fixes, here)
		case p.Probed && p.Reached == 0 && len(p.Failed) > 0:
			tcp = append(tcp, fmt.Sprintf("%s cannot reach %s (%s)", p.Name, p.Failed[0].Addr, p.Failed[0].Why))
			fixes = append(fixes, here)
		case p.Blocked:
		case p.Sent == 0: // gossip has not found it yet
			tcpOnly = append(tcpOnly, p.Name)
		case p.isSlow() && (p.Got == 0 || p.BackGot == 0): // its answers to the UDP test may only have come too late
			tcpOnly = append(tcpOnly, p.Name)
		case p.Got == 0 && p.BackGot > 0: // a firewall allows replies but blocks incoming requests
			udp = append(udp, "into "+p.Name)
			fixes = append(fixes, there)
		case p.Got == 0:
			udp = append(udp, fmt.Sprintf("between %s and %s", n.Name, p.Name))
			fixes = append(fixes, here, there)
		case p.BackSent > 0 && p.BackGot == 0:
			udp = append(udp, fmt.Sprintf("into %s from %s", n.Name, p.Name))
			fixes = append(fixes, here)
		case p.Probed:
			fine = append(fine, p.Name)
		}
	}
	fix := firstFew(distinct(fixes), " · ")
	orMacs := macsMayBlock(failingMacs(f))
	calls := ""
	if len(sought) > 0 {
		calls = "this machine dials the sleeping " + roster.AndList(sought) + " twice a minute, because a call from there may not get through"
	}
	withCalls := func(text string) string { return strings.TrimSuffix(text+"; "+calls, "; ") }
	switch {
	case len(tcp) > 0:
		return bad(withCalls(firstFew(tcp, "; ")), "If lanjobs runs on both, open the port. "+fix+orMacs)
	case len(stalled) > 0:
		return bad(withCalls("connections to "+roster.Names(stalled)+" stall, although the port is open"), strings.Join(stallFixes, " · "))
	case len(blocked) > 0:
		text := "a firewall or NAT blocks incoming connections to " + roster.AndList(distinct(blocked)) + "; such a machine runs jobs, but " + blockedVote(n, blocked)
		return warn(withCalls(text), fix+sameRouter+orMacs)
	case len(cutOff) > 0:
		text := "there is no direct connection between this machine and " + roster.Names(cutOff) + ", in either direction"
		return warn(withCalls(text), apitype.CutFix+orMacs)
	case len(udp) > 0:
		text := fmt.Sprintf("%d/udp is blocked %s; the cluster still works over TCP, but changes are noticed later", n.Port, firstFew(udp, ", "))
		return warn(withCalls(text), fix+orMacs)
	case len(sought) > 0:
		return warn(calls, "If a firewall is on, open the port. "+fix+sameRouter)
	case len(late) > 0:
		return unknown(roster.Names(late) + " answered too late for the test, probably because machines are busy")
	case len(fine) > 0:
		return ok(fmt.Sprintf("%d/tcp and %d/udp reachable both ways: %s", n.Port, n.Port, roster.Names(fine)))
	case len(tcpOnly) > 0:
		return unknown("calls by TCP reach " + roster.Names(tcpOnly) + "; UDP cannot be tested yet")
	case len(n.Peers) == 0:
		return ok(fmt.Sprintf("the node listens on %d/tcp and %d/udp; there is no other machine to test them", n.Port, n.Port))
	}
	return unknown("the ports cannot be tested, because no other machine answers")
}

// blockedVote says what a blocked port means for the votes of these machines.
func blockedVote(n *Node, blocked []string) string {
	hasVoter := slices.ContainsFunc(n.Voters, func(v Voter) bool { return slices.Contains(blocked, v.Name) })
	switch {
	case hasVoter && slices.Contains(blocked, n.OnlyVoter):
		return "gets no new vote; " + n.OnlyVoter + " keeps the only one"
	case hasVoter:
		return "gets no new vote, and gives up its vote if another machine can take over"
	}
	return "cannot vote"
}

// firstFew joins texts about machines. In a large cluster, it only counts most of them.
func firstFew(texts []string, separator string) string {
	return wording.FirstFew(texts, roster.Few, separator)
}

func distinct(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }

// byOS returns the text for an operating system. Unknown systems get the text for Linux.
func byOS(goos, linux, darwin, windows string) string {
	return cmp.Or(map[string]string{"darwin": darwin, "windows": windows}[goos], linux)
}

// lossWarn is the fraction of lost UDP packets above which the doctor warns.
const lossWarn = 0.02

// roundTripWarn is the round trip above which the doctor warns. Each short task waits for several of them.
const roundTripWarn = 200 * time.Millisecond

func (p Peer) isSlow() bool { return p.RoundTrip > roundTripWarn }

// slowness describes the round trip to a peer.
func (p Peer) slowness() string {
	text := fmt.Sprintf("%s takes %d ms", p.Name, p.RoundTrip.Milliseconds())
	if p.ThroughVPN {
		text += " through a VPN"
	}
	return text
}

func network(f *Facts) apitype.Finding {
	var slow, lossy, asleep []string
	var silent []Peer
	tried := 0
	for _, p := range f.Node.Peers {
		sent, got := p.Sent+p.BackSent, p.Got+p.BackGot
		switch {
		case p.Asleep:
			asleep = append(asleep, p.sleep())
		case p.isSilent():
			silent = append(silent, p)
		case p.isSlow():
			slow = append(slow, p.slowness())
		case sent > 0 && got > 0:
			tried += sent
			if lost := 1 - float64(got)/float64(sent); lost > lossWarn {
				lossy = append(lossy, fmt.Sprintf("%s: %.0f%% of %d lost", p.Name, 100*lost, sent))
			}
		}
	}
	isUnexplained := func(p Peer) bool { return !p.Stopped }
	switch {
	case len(silent) > 0 && !slices.ContainsFunc(silent, isUnexplained):
		names := roster.AndList(task.Map(silent, func(p Peer) string { return p.Name }))
		return warn("lanjobs was stopped on "+names, "Start it there: "+paste.Command("lanjobs restart")+", or start its service")
	case len(silent) > 0:
		return warn("silent: "+firstFew(task.Map(silent, Peer.silence), ", "), silenceFix(f, silent))
	case len(slow) > 0:
		return warn("a round trip to "+firstFew(slow, ", to ")+", which slows short tasks down",
			"Look on both machines for a program that fills the link, such as a backup or a download, for weak Wi-Fi, and for a lack of CPU time")
	case len(lossy) > 0:
		return warn("gossip UDP to "+firstFew(lossy, ", "), "Use a cable instead of Wi-Fi, or a nearer access point")
	case len(asleep) > 0:
		return ok(firstFew(asleep, "; "))
	case tried > 0:
		return ok(fmt.Sprintf("no significant loss among %d UDP test packets", tried))
	}
	return ok("there is no UDP traffic in which to measure packet loss")
}

func address(f *Facts) apitype.Finding {
	n := f.Node
	if !n.Member {
		return ok("this machine only: it has no address in a cluster")
	}
	if len(n.Addrs) == 0 {
		return bad("no usable network interface", "Connect this machine to the network")
	}
	first := n.Addrs[0]
	var others []string
	for _, a := range n.Addrs {
		if a.Interface != first.Interface && !slices.Contains(others, a.Interface) {
			others = append(others, a.Interface)
		}
	}
	if len(others) > 0 {
		return ok(fmt.Sprintf("other machines try the address %s first (%s), then the addresses of %s", first.Addr, first.Interface, strings.Join(others, ", ")))
	}
	return ok(fmt.Sprintf("other machines try the address %s first (%s)", first.Addr, cmp.Or(first.Interface, "unknown interface")))
}

// disks checks what the other machines say about their disks.
func disks(f *Facts) apitype.Finding {
	var broken, fixes, working []string
	for _, p := range f.Node.Peers {
		switch {
		case p.Err != nil, p.Untested:
		case p.Disk != "":
			broken = append(broken, fmt.Sprintf("the disk of %s %s", p.Name, p.Disk))
			fixes = append(fixes, fmt.Sprintf("On %s: %s", p.Name, p.Disk.Fix()))
		default:
			working = append(working, p.Name)
		}
	}
	switch {
	case len(broken) > 0:
		return bad(firstFew(broken, ", ")+": such a machine neither votes nor takes work", firstFew(fixes, ". "))
	case len(working) > 0:
		return ok("the disks work on " + roster.Names(working))
	}
	return ok("there is no other machine whose disk could be checked")
}

func quorum(f *Facts) apitype.Finding {
	n := f.Node
	if !n.Member {
		return ok("this machine only")
	}
	var away, behind []string
	for _, v := range n.Voters {
		if !v.Answers {
			away = append(away, v.Name)
		} else if slices.Contains(n.Behind, v.Name) {
			behind = append(behind, v.Name)
		}
	}
	answering := len(n.Voters) - len(away)
	all, need := len(n.Voters), len(n.Voters)/2+1
	text := fmt.Sprintf("%d of %d voters answer, %d are needed", answering, all, need)
	switch {
	case all == 1 && answering == 1:
		text = "the only voter answers"
	case all == 1:
		text = "the only voter does not answer"
	}
	blockedLeader := slices.IndexFunc(n.Peers, func(p Peer) bool { return p.Leads && p.Blocked })
	switch {
	case all == 0 && n.Unplugged:
		return bad("this machine cannot reach a leader", checkOwnNetwork)
	case all == 0:
		return bad("this machine cannot reach a leader", "Wake the voters. If that does not help, run on one of them: "+paste.Command("lanjobs doctor")+" · If none is left: "+paste.Command("lanjobs help lost-quorum"))
	case answering < need:
		return bad(text+": nothing can be changed", lostQuorumFix(n, away))
	case !n.Leader:
		return bad(text+", but there is no leader", "If this continues, run "+paste.Command("lanjobs doctor")+" on each voter")
	case n.LeaderFailed && blockedLeader >= 0:
		p := n.Peers[blockedLeader]
		fix := "Open its port. " + openPort(f, p)
		if p.isStalled() {
			fix = apitype.StallFix
		} else if n.isCutOffFrom(p) {
			fix = apitype.CutFix
		}
		return bad("the leader "+p.Name+" accepts no new connection: nothing can be changed from this machine", fix)
	case n.Dependency != "":
		return warn(text+", but "+n.Dependency, apitype.CutFix)
	case len(behind) > 0:
		text += "; not up to date: " + roster.AndList(behind)
		fix := "Connect " + roster.AndList(behind) + " by cable, or check the disk there"
		if spare := answering - len(behind) - need; spare >= 0 {
			return warn(text+". The cluster survives "+failures(spare), fix)
		}
		return bad(text+". Changes wait until a majority has caught up", fix)
	case len(away) > 0:
		return warn(fmt.Sprintf("%s: survives %s more", text, failures(answering-need)), bringBack(n, away, " and "))
	case n.StandstillFix != "":
		return warn(text+". "+n.Standstill, n.StandstillFix)
	case all == 1 && n.Voters[0].Name == n.OnlyVoter:
		return ok(n.OnlyVoter + " holds the only vote: the cluster works while it is on")
	case all == 1 && n.Members > 2:
		return warn("1 voter: the cluster stops while that machine is offline", paste.Command("lanjobs status")+" says why only one machine votes")
	case all == 1 && n.Members == 2:
		return warn("1 voter: the cluster stops while that machine is offline", "Add a third machine to get 3 voters: "+paste.Command("lanjobs token create"))
	case all == 1:
		return ok("1 voter: this machine only")
	}
	return ok(fmt.Sprintf("%d voters: survives %s", all, failures(answering-need)))
}

func failures(n int) string {
	if n == 0 {
		return "no failure"
	}
	return wording.Count(n, "failure")
}

// voters warns if two voters run on one machine: they fail together.
func voters(f *Facts) apitype.Finding {
	by := map[string][]string{}
	untold := 0
	for _, v := range f.Node.Voters {
		if v.Host == "" {
			untold++
			continue
		}
		by[v.Host] = append(by[v.Host], v.Name)
	}
	var shared []string
	for _, names := range by {
		if len(names) > 1 {
			shared = append(shared, roster.AndList(names))
		}
	}
	slices.Sort(shared)
	switch {
	case len(shared) > 0:
		return warn(strings.Join(shared, "; ")+" are voters on the same machine, so they fail together", "Take the vote from one of these nodes: "+paste.Command("lanjobs node demote NODE"))
	case f.Node.Member && len(f.Node.Voters) == 0:
		return unknown("this machine has no copy of the cluster's state and does not know the voters")
	case len(f.Node.Voters) < 2:
		return ok("one voter")
	case untold > 0:
		return unknown("this machine does not know where each voter runs; the voters check that")
	}
	return ok("each voter runs on a separate machine")
}
