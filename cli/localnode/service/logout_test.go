package service

import "testing"

func TestKillsAtLogout(t *testing.T) {
	const session, kills = "0::/user.slice/user-1000.slice/session-4.scope\n", "KillUserProcesses=yes\n"
	for _, c := range []struct {
		group, user, settings string
		want                  bool
	}{
		{session, "anna", kills, true},
		{session, "anna", "KillUserProcesses=no\n", false},
		{session, "root", kills, false},
		{session, "anna", kills + "KillExcludeUsers=bob anna\n", false},
		{session, "anna", kills + "KillOnlyUsers=bob\n", false},
		{session, "anna", "KillOnlyUsers=anna\n", true},
		{"0::/system.slice/cron.service\n", "anna", kills, false},
	} {
		b := &box{files: map[string]string{"/proc/self/cgroup": c.group}, answers: map[string]string{"loginctl show-session": c.settings}}
		if got := KillsAtLogout(t.Context(), b, c.user); got != c.want {
			t.Errorf("%+v: %t", c, got)
		}
	}
}
