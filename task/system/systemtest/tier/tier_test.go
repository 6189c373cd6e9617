package tier

import (
	"slices"
	"testing"
)

// skipNoter notes a skip, and lets the test go on.
type skipNoter struct {
	testing.TB
	skipped bool
}

func (n *skipNoter) Skipf(string, ...any) { n.skipped = true }

func TestEachTierIncludesTheOnesBeforeIt(t *testing.T) {
	for name, want := range map[string][]bool{
		"default": {false, false, false},
		"medium":  {true, false, false},
		"slow":    {true, true, false},
		"long":    {true, true, true},
	} {
		t.Setenv(variable, name)
		var runs []bool
		for _, mark := range []func(testing.TB){Medium, Slow, Long} {
			test := &skipNoter{TB: t}
			mark(test)
			runs = append(runs, !test.skipped)
		}
		if !slices.Equal(runs, want) {
			t.Errorf("%s runs the medium, slow and long tests: %v, want %v", name, runs, want)
		}
	}
}

func TestNamedTestsRunUnlessATierIsNamed(t *testing.T) {
	for _, c := range []struct {
		name       string
		namesTests bool
		want       tier
	}{{"", false, defaultTier}, {"", true, longTier}, {"slow", true, slowTier}} {
		got, err := choose(c.name, c.namesTests)
		if err != nil || got != c.want {
			t.Errorf("%+v: %v, %v", c, got, err)
		}
	}
}

func TestUnknownTierIsRefused(t *testing.T) {
	if _, err := choose("all", false); err == nil {
		t.Error("no error")
	}
}

func TestSeedsFollowTheTierUnlessTheyAreAskedFor(t *testing.T) {
	for _, c := range []struct {
		tier, asked string
		want        int
	}{{"default", "", FewSeeds}, {"medium", "", FewSeeds}, {"slow", "", 8}, {"default", "50", 50}, {"long", "1", 1}} {
		t.Setenv(variable, c.tier)
		t.Setenv("LANJOBS_SEEDS", c.asked)
		if got := Seeds(t, 8); got != c.want {
			t.Errorf("%+v: %d seeds", c, got)
		}
	}
}
