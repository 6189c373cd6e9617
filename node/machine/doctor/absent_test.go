package doctor

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// switchOff gives a voter of well the facts of a machine that is off.
func switchOff(f *Facts, peer int) *Peer {
	p := &f.Node.Peers[peer]
	*p = Peer{Name: p.Name, Away: time.Hour, Err: errors.New("no answer")}
	f.Node.Voters[peer+1].Answers = false
	return p
}

func allSaid(f *Facts) string { return paste.Plain(fmt.Sprint(Judge(f))) }

func TestNoHarmfulAdviceForAMachineThatMayRun(t *testing.T) {
	for name, sign := range map[string]func(*Node, *Peer){
		"":                    func(*Node, *Peer) {},
		"not tested":          func(_ *Node, p *Peer) { p.Untested = true },
		"busy":                func(_ *Node, p *Peer) { p.Late = true },
		"heard in gossip":     func(_ *Node, p *Peer) { p.Away = 0 },
		"refuses connections": func(_ *Node, p *Peer) { p.Down = true },
		"heard by the leader": func(_ *Node, p *Peer) { p.Heard = true },
		"asleep":              func(_ *Node, p *Peer) { p.Asleep = true },
		"frozen":              func(_ *Node, p *Peer) { p.Frozen = true },
		"behind a firewall":   func(_ *Node, p *Peer) { p.WasBlocked = true },
		"answers":             func(_ *Node, p *Peer) { p.Err = nil },
		"own cable is pulled": func(n *Node, _ *Peer) { n.Unplugged = true },
	} {
		isGone := name == ""
		f := well()
		sign(f.Node, switchOff(f, 0))
		if said := allSaid(f); strings.Contains(said, "lanjobs node rm nas") != isGone || strings.Contains(said, "lanjobs recover") {
			t.Errorf("%q, with a leader: %s", name, said)
		}
		switchOff(f, 1)
		f.Node.Leader = false
		said := allSaid(f)
		if strings.Contains(said, "lanjobs recover") != isGone || strings.Contains(said, "node rm") {
			t.Errorf("%q, without a leader: %s", name, said)
		}
		if !f.Node.Unplugged && !strings.Contains(said, "lanjobs help lost-quorum") {
			t.Errorf("%q: nothing leads to a recovery: %s", name, said)
		}
	}
}

func TestASleeperIsNoFault(t *testing.T) {
	for words, tried := range map[string]Peer{"left alone": {Untested: true}, "has answered": {SaysAsleep: true}, "does not answer": {}} {
		f := well()
		tried.Name, tried.Asleep, tried.Err = "mac", true, errors.New("asleep")
		f.Node.Peers = append(f.Node.Peers, tried)
		for _, found := range Judge(f) {
			if found.Level != apitype.LevelOK || found.Check == "network" && !strings.Contains(found.Text, words) {
				t.Errorf("%s: %+v", words, found)
			}
		}
		f.Node.Peers[2].Sought = true
		if got := ports(f); got.Level != apitype.LevelWarn || !strings.Contains(got.Text, "mac twice a minute") || !strings.Contains(got.Fix, "On mini-1") {
			t.Errorf("%s, and sought: %+v", words, got)
		}
	}
}

func TestNoFirewallIsBlamedWithoutATest(t *testing.T) {
	for name, change := range map[string]func(*Peer){
		"gossip has not found it yet": func(p *Peer) { p.Away, p.Sent, p.Got, p.BackSent, p.BackGot = time.Hour, 0, 0, 0, 0 },
		"has just lost its power":     func(p *Peer) { p.Err, p.Sent, p.Got = errors.New("no answer"), 3, 0 },
		"frozen during the test":      func(p *Peer) { p.Frozen, p.Probed, p.Got = true, false, 0 },
	} {
		f := well()
		change(&f.Node.Peers[0])
		if said := allSaid(f); strings.Contains(said, "ufw") || strings.Contains(said, "both ways: nas") {
			t.Errorf("%s: %s", name, said)
		}
	}
}

func TestAPulledCableIsNoFirewall(t *testing.T) {
	f := well()
	f.Node.Unplugged = true
	f.Node.Peers[0].Err = errors.New("no answer")
	if got := ports(f); got.Level != apitype.LevelBad || got.Fix != checkOwnNetwork {
		t.Errorf("%+v", got)
	}
}

func TestAMachineThatRunsBehindARefusingFirewallIsNotSilent(t *testing.T) {
	f := well()
	p := &f.Node.Peers[0]
	p.Err, p.Down, p.WasBlocked = errors.New("refused"), true, true
	if said := allSaid(f); strings.Contains(said, "silent") || !strings.Contains(said, "On nas: sudo ufw") {
		t.Error(said)
	}
}

func TestTheHarmlessCureComesFirst(t *testing.T) {
	inOrder := func(fix string, words ...string) {
		t.Helper()
		rest := paste.Plain(fix)
		for _, word := range words {
			_, after, found := strings.Cut(rest, word)
			if !found {
				t.Errorf("%q is missing or too early in: %s", word, fix)
			}
			rest = after
		}
	}
	f := well()
	switchOff(f, 0)
	inOrder(network(f).Fix, "switched on", "lanjobs doctor", "lanjobs node rm nas")
	f.Node.Peers[0].WasBlocked = true
	inOrder(network(f).Fix, "lanjobs doctor", "To remove", "lanjobs help lost-quorum")
	switchOff(f, 0)
	switchOff(f, 1)
	inOrder(quorum(f).Fix, "switched on", "lanjobs doctor", "two clusters that both run the schedules", "lanjobs recover")
}

func TestNoRemovalIsOfferedThatCannotWork(t *testing.T) {
	for name, change := range map[string]func(*Facts){
		"the only voter": func(f *Facts) { f.Node.Voters = f.Node.Voters[1:2] },
		"the leader":     func(f *Facts) { f.Node.Peers[0].Leads = true },
		"no quorum":      func(f *Facts) { switchOff(f, 1) },
	} {
		f := well()
		switchOff(f, 0)
		change(f)
		if said := allSaid(f); strings.Contains(said, "node rm") {
			t.Errorf("%s: %s", name, said)
		}
	}
}

func TestAFrozenNodeNeedsNoStart(t *testing.T) {
	f := well()
	switchOff(f, 0).Frozen = true
	if fix := network(f).Fix; fix != "Wake nas from standby" {
		t.Error(fix)
	}
}

func TestALeaderBehindANewFirewall(t *testing.T) {
	f := well()
	f.Node.Peers[0].Leads, f.Node.Peers[0].Blocked = true, true
	if got := quorum(f); got.Level != apitype.LevelOK {
		t.Errorf("it answers by a detour: %+v", got)
	}
	if got := ports(f); !strings.Contains(got.Text, "gives up its vote") {
		t.Errorf("it votes: %+v", got)
	}
	f.Node.OnlyVoter = "nas"
	if got := ports(f); !strings.Contains(got.Text, "nas keeps the only one") {
		t.Errorf("a user has chosen it: %+v", got)
	}
	f.Node.LeaderFailed = true
	if got := quorum(f); got.Level != apitype.LevelBad || !strings.Contains(got.Fix, "On nas") {
		t.Errorf("only old connections work: %+v", got)
	}
	f.Node.Voters = f.Node.Voters[:1]
	if got := ports(f); !strings.Contains(got.Text, "cannot vote") {
		t.Errorf("it does not vote: %+v", got)
	}
}

func TestAdviceAboutAVPNComesAfterWaking(t *testing.T) {
	f := well()
	switchOff(f, 0)
	switchOff(f, 1)
	f.Node.Leader = false
	f.Node.VPNAdvice = "Check the VPN"
	if fix := network(f).Fix; !strings.HasPrefix(fix, "Wake ") || !strings.Contains(fix, f.Node.VPNAdvice) {
		t.Errorf("got %q, want the advice to wake the others, and then that about the VPN", fix)
	}
}
