package task

import "testing"

func TestAPersonIsTheAccountOfACaller(t *testing.T) {
	for by, want := range map[string]Person{
		"me@nas":                   "me",
		"me@laptop (c1f3)":         "me",
		"browser-on-iphone (c2a0)": Anybody,
		"":                         Anybody,
	} {
		if got := PersonOf(by); got != want {
			t.Errorf("%q is %q, want %q", by, got, want)
		}
	}
}
