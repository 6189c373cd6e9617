package service

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestOnlyAServiceThatWakesGetsTheRights(t *testing.T) {
	const capability, suspend, pmset = "\nAmbientCapabilities=CAP_WAKE_ALARM\n", `"org.freedesktop.login1.suspend"`, "NOPASSWD: /usr/bin/pmset"
	for _, c := range []struct {
		goos   string
		ofUser bool
		fails  string
		want   []string
	}{
		{goos: "linux", want: []string{capability, suspend}},
		{goos: "linux", ofUser: true, want: []string{capability}},
		{goos: "linux", ofUser: true, fails: "systemd-run --user"},
		{goos: "darwin", want: []string{pmset}},
		{goos: "darwin", fails: "/usr/sbin/visudo"},
		{goos: "darwin", ofUser: true},
	} {
		b, s := newBox(), spec
		b.files["/etc/polkit-1/rules.d/other.rules"], b.fails["launchctl print"] = "", "not loaded"
		if c.fails != "" {
			b.fails[c.fails] = "refused"
		}
		m := manager(t, b, c.goos, c.ofUser)
		granted := func() (rights []string) {
			for _, right := range []string{capability, suspend, pmset} {
				for _, text := range b.files {
					if strings.Contains(text, right) {
						rights = append(rights, right)
					}
				}
			}
			return rights
		}
		for _, s.Wakes = range []bool{true, false, true} {
			err := m.Install(t.Context(), s)
			_, warned := errors.AsType[*Warning](err)
			st, _ := m.State(t.Context())
			if err != nil && !warned || st.Wakes != s.Wakes || s.Wakes && !slices.Equal(granted(), c.want) || !s.Wakes && granted() != nil {
				t.Errorf("%+v, wakes %v: %q, %+v, %v", c, s.Wakes, granted(), st, err)
			}
		}
		if err := m.Uninstall(t.Context()); err != nil || granted() != nil {
			t.Errorf("%+v: after uninstall: %q, %v", c, granted(), err)
		}
	}
}
