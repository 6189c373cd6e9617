package clones

import (
	"testing"

	"lanjobs/node/machine/local"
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
		t.Error("a twin without a likeness decides nothing")
	}
	if judge(transport.Likeness{KnownCopy: true, Address: true}, &transport.Likeness{}) != thisIsCopy {
		t.Error("a copy must stay one")
	}
}
