package cgroup

import "testing"

func TestDescriptionOfEnforcedLimits(t *testing.T) {
	for _, c := range []struct {
		b    Base
		want string
	}{
		{Base{Controllers: limitControllers}, "cgroup"},
		{Base{Controllers: []string{"cpu", "pids"}, Why: "x"}, "cgroup: cpu, pids only"},
		{Base{Why: "no controllers"}, "not enforced: no controllers"},
	} {
		if got := c.b.String(); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}
