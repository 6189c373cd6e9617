package task

import "testing"

// The texts are those that released nodes send.
func TestParseNodeReason(t *testing.T) {
	for text, want := range map[string]NodeReason{"": NodeOtherReason, "no answer for 1 minute": NodeOtherReason, "asleep": NodeFellAsleep, "slept 7h12m": NodeWokeUp} {
		if got := ParseNodeReason(text); got != want {
			t.Errorf("%q: %d, want %d", text, got, want)
		}
	}
	if got := ReasonSlept("7h12m"); got != "slept 7h12m" {
		t.Errorf("a node that woke up stores %q", got)
	}
}

func TestLimitsKeepTheirReleasedTexts(t *testing.T) {
	for text, want := range map[string]LimitsKind{
		"":                          LimitsUnknown,
		"cgroup":                    LimitsEnforced,
		"cgroup: memory, pids only": LimitsEnforced,
		"not enforced: darwin has no control groups":                          LimitsUnsupported,
		"not enforced: this system has no control groups of version 2":        LimitsUnsupported,
		"not enforced: cgroup v2 has no controllers here (memory, cpu, pids)": LimitsUnsupported,
		"not enforced: other programs run in the node's control group /x":     LimitsUnavailable,
	} {
		if got := ParseLimits(text); got.Kind != want || got.String() != text {
			t.Errorf("%q is read as %#v, want the kind %d", text, got, want)
		}
	}
}
