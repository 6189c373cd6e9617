package power

import "testing"

func TestWhoUsesALinuxMachine(t *testing.T) {
	ssh, desktop := session{user: "ben", class: "user", state: "active"}, session{user: "anna", class: "user", state: "active", seat: "seat0"}
	for _, c := range []struct {
		name           string
		sessions       []session
		lock           inhibitorLock
		used, inPerson bool
	}{
		{name: "nobody"},
		{name: "SSH", sessions: []session{ssh}, used: true},
		{name: "a desktop, beside SSH", sessions: []session{desktop, ssh}, used: true, inPerson: true},
		{name: "an unknown kind of session", sessions: []session{{}}, used: true},
		{name: "a locked desktop", sessions: []session{{class: "user", seat: "seat0", locked: true}}},
		{name: "a login screen", sessions: []session{{class: "greeter", seat: "seat0"}}},
		{name: "logged out", sessions: []session{{class: "user", state: "closing"}, {class: "manager"}}},
		{name: "a backup", lock: inhibitorLock{What: "shutdown:sleep", Mode: "block"}, used: true},
		{name: "a film", lock: inhibitorLock{What: "idle", Mode: "block-weak"}, used: true},
		{name: "a delay", lock: inhibitorLock{What: "sleep", Mode: "delay"}},
		{name: "a desktop's keys", lock: inhibitorLock{What: "handle-power-key:handle-suspend-key", Mode: "block"}},
	} {
		if use := useBy(c.sessions, []inhibitorLock{c.lock}); (use.By != "") != c.used || use.InPerson != c.inPerson {
			t.Errorf("%s: %+v", c.name, use)
		}
	}
}
