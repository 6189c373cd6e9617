package node

import (
	"strings"
	"testing"

	"lanjobs/node/machine/local"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

func TestJudgeFindsTheCopy(t *testing.T) {
	home := local.Place{MACs: []string{"b8:27:eb:00:00:01"}, Host: "pi", Addresses: []string{"10.0.0.2:7420"}}
	origin := local.Origin{Home: home}
	otherMAC, otherAddress := []string{"b8:27:eb:00:00:02"}, []string{"10.0.0.3:7420"}
	for name, c := range map[string]struct {
		this, other local.Place
		want        verdict
	}{
		"a copied card":             {local.Place{MACs: otherMAC, Host: "pi", Addresses: otherAddress}, home, thisIsCopy},
		"the copy got the address":  {local.Place{MACs: otherMAC, Host: "pi", Addresses: home.Addresses}, local.Place{MACs: home.MACs, Host: "pi"}, thisIsCopy},
		"both have new MACs":        {local.Place{MACs: otherMAC, Host: "pi2"}, local.Place{MACs: otherMAC, Host: "pi"}, thisIsCopy},
		"only the address differs":  {local.Place{MACs: home.MACs, Host: "pi", Addresses: otherAddress}, home, thisIsCopy},
		"the original was renamed":  {local.Place{MACs: otherMAC, Host: "pi"}, local.Place{MACs: home.MACs, Host: "old"}, eitherIsCopy},
		"nothing is as it once was": {local.Place{Host: "x"}, local.Place{Host: "y"}, eitherIsCopy},
	} {
		this, other := origin.Likeness(c.this, "pi"), origin.Likeness(c.other, "pi")
		mirrored := map[verdict]verdict{thisIsCopy: otherIsCopy}[c.want]
		if here, there := judge(this, &other), judge(other, &this); here != c.want || there != mirrored {
			t.Errorf("%s: the verdicts are %d and %d", name, here, there)
		}
	}
	if judge(transport.Likeness{}, nil) != eitherIsCopy {
		t.Error("a twin of an older version decides nothing")
	}
	if judge(transport.Likeness{KnownCopy: true, Address: true}, &transport.Likeness{}) != thisIsCopy {
		t.Error("a copy must stay one")
	}
}

func TestAdviceForTwins(t *testing.T) {
	a := cloneAdvice{name: "pi", dataDir: local.DefaultConfig().DataDir, isWorker: true,
		others: func() []otherMember { return []otherMember{{"pi-2", "10.0.0.1:7420"}} }}
	named, renamed := transport.Likeness{NamedAfter: true}, transport.Likeness{}
	const join = "lanjobs join 10.0.0.1:7420 --replace"
	for _, c := range []struct {
		twin twin
		own  transport.Likeness
		want string // the commands, in their order
	}{
		{twin{verdict: thisIsCopy, likeness: &named}, renamed, join + " --worker"},
		{twin{verdict: thisIsCopy, likeness: &named}, named, join + " --node-name pi-3 --worker"},
		{twin{verdict: otherIsCopy, likeness: &renamed}, named, join + " --worker; lanjobs restart"},
		{twin{verdict: eitherIsCopy}, renamed, "lanjobs stop; " + join + " --node-name pi-3 --worker; lanjobs restart"},
	} {
		var commands []string
		for _, piece := range paste.Split(a.refusal(c.twin, c.own).Hint) {
			if piece.IsCommand {
				commands = append(commands, piece.Text)
			}
		}
		if got := strings.Join(commands, "; "); got != c.want {
			t.Errorf("got %s\nwant %s", got, c.want)
		}
	}
}
