package task

import "testing"

func TestAwakeKeepsItsReleasedTexts(t *testing.T) {
	for text, want := range map[string]Awake{
		"":                                    {},
		"prevents: sleep and idle":            {AwakeHeld, "sleep and idle"},
		"cannot prevent sleep: no system bus": {AwakeRefused, "no system bus"},
		"may sleep (--inhibit never)":         {Kind: AwakeNever},
		"may sleep: on battery (--inhibit mains)": {Kind: AwakeOnBattery},
		"something new": {AwakeOther, "something new"},
	} {
		if got := ParseAwake(text); got != want || want.String() != text {
			t.Errorf("%q is read as %#v, and %#v is written as %q", text, got, want, want)
		}
	}
}
