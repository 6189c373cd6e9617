package doctor

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task/format/apitype"
)

func TestQuorumCountsOnlyVotersThatAreUpToDate(t *testing.T) {
	f := well()
	f.Node.Behind = []string{f.Node.Voters[1].Name}
	if got := quorum(f); got.Level != apitype.LevelWarn || !strings.Contains(got.Text, "survives no failure") || !strings.Contains(got.Fix, "nas") {
		t.Errorf("one voter lags: %+v", got)
	}
	f.Node.Voters[2].Answers = false
	if got := quorum(f); got.Level != apitype.LevelBad || !strings.Contains(got.Text, "nas") {
		t.Errorf("and another is away: %+v", got)
	}
}

func TestPortsSayWhyTheyAreNotTested(t *testing.T) {
	for _, c := range []struct {
		peers []Peer
		level apitype.Level
		text  string
	}{
		{nil, apitype.LevelOK, "no other machine to test them"},
		{[]Peer{{Name: "nas", Probed: true, Reached: 1}}, apitype.LevelUnknown, "TCP reach nas"},
		{[]Peer{{Name: "nas", Asleep: true}}, apitype.LevelUnknown, "no other machine answers"},
	} {
		f := well()
		f.Node.Peers = c.peers
		findings := Judge(f)
		got := findings[slices.IndexFunc(findings, func(f apitype.Finding) bool { return f.Check == "ports" })]
		if got.Level != c.level || !strings.Contains(got.Text, c.text) {
			t.Errorf("want %s %q, got %+v", c.level, c.text, got)
		}
	}
}

func TestSlowRoundTripIsNamed(t *testing.T) {
	f := well()
	peer := &f.Node.Peers[0]
	peer.RoundTrip = 150 * time.Millisecond
	if got := network(f); got.Level != apitype.LevelOK {
		t.Errorf("with 150 ms, got %+v, want no warning", got)
	}
	peer.RoundTrip = 1200 * time.Millisecond
	peer.Got, peer.BackGot = 0, 0 // the UDP test waits for a second
	if got := network(f); got.Level != apitype.LevelWarn || !strings.Contains(got.Text, peer.Name+" takes 1200 ms") {
		t.Errorf("got %+v, want a warning with the machine and its round trip", got)
	}
	if got := ports(f); strings.Contains(got.Text, "blocked") {
		t.Errorf("got %+v, want no firewall to be blamed", got)
	}
}

func TestQuorumNamesTheMachineInTheMiddle(t *testing.T) {
	f := well()
	f.Node.Dependency = apitype.NodeView{Name: "nas", Connects: []string{"mini-1", "pc-win"}}.ConnectsText()
	if got := quorum(f); got.Level != apitype.LevelWarn || !strings.Contains(got.Text, "depends on nas") {
		t.Errorf("got %+v, want a warning that names nas", got)
	}
}

func TestPortsTellAFirewallFromOtherFaults(t *testing.T) {
	const firewall, cut, stall = "ufw allow", "client isolation", "large packets"
	apart := Peer{Name: "nas", Blocked: true, Probed: true, Detour: true}
	open := well().Node.Peers[1]
	failsToCall := Peer{Name: "pc-win", Probed: true, Detour: true}
	for story, c := range map[string]struct {
		peers []Peer
		want  string
	}{
		"neither can call the other":     {[]Peer{apart, open}, cut},
		"the cut is known":               {[]Peer{{Name: "nas", Blocked: true, CutOff: true}, open}, cut},
		"only the peer can call":         {[]Peer{{Name: "nas", Blocked: true, Probed: true, Reached: 1}, open}, firewall},
		"nobody can call this machine":   {[]Peer{apart, failsToCall}, firewall},
		"new connections stall":          {[]Peer{{Name: "nas", Blocked: true, Stalls: true}, open}, stall},
		"only small packets get through": {[]Peer{{Name: "nas", Err: errors.New("timeout"), Stalls: true, Sent: 3, Got: 3}, open}, stall},
	} {
		f := well()
		f.Node.Peers = c.peers
		fix := ports(f).Fix
		for _, advice := range []string{firewall, cut, stall} {
			if strings.Contains(fix, advice) != (advice == c.want) {
				t.Errorf("%s: got %q, want only advice with %q", story, fix, c.want)
				break
			}
		}
	}
}
