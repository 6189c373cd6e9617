package version

import "testing"

func TestReplaces(t *testing.T) {
	ordered := []string{"home-made", "0.1.0-dev+e32bd0c5", "0.3.0-dev", "0.3.0-dev.20261226011631+e32bd0c5", "0.3.0-dev.20261226011631.2+0e7bea75", "0.3.0-rc.1", "0.3.0", "0.10.0"}
	for i, next := range ordered {
		for k, old := range ordered {
			if got := Replaces(next, old); got != (i > k) {
				t.Errorf("%s replaces %s: %v", next, old, got)
			}
		}
	}
	if clean := ordered[3]; !Replaces(clean+".dirty.3f2a", clean) || !Replaces(clean, clean+".dirty.3f2a") {
		t.Error("two builds of one commit do not replace each other")
	}
}
