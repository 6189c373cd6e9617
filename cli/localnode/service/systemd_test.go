package service

import (
	"strings"
	"testing"
)

func TestSystemdStartsTheEarlierServiceAfterARefusal(t *testing.T) {
	for _, state := range []string{"active", "inactive"} {
		b := newBox()
		m := manager(t, b, "linux", false)
		if err := m.Install(t.Context(), spec); err != nil {
			t.Fatal(err)
		}
		b.answers["systemctl show"], b.fails["systemctl restart"] = "ActiveState="+state, "refused"
		err := m.Install(t.Context(), spec)
		if started := b.ran[len(b.ran)-1] == "systemctl start lanjobs"; err == nil || started != (state == "active") {
			t.Errorf("%s: %v %v", state, err, b.ran)
		}
	}
}

func TestSystemServiceMayKeepTheMachineAwake(t *testing.T) {
	const foreign = "// the owner's own rule"
	for _, c := range []struct {
		name, user, before string
		polkit, own        bool
		want               string
	}{
		{name: "an ordinary user", user: "anna", polkit: true, want: `inhibit-block-sleep" && subject.user == "anna")`},
		{name: "a name with quotes", user: `a"b`, polkit: true, want: `subject.user == "a\"b")`},
		{name: "root after another user", user: "root", polkit: true, before: "// " + Mark},
		{name: "no polkit", user: "anna"},
		{name: "a service of one user", polkit: true, own: true},
		{name: "a file that lanjobs did not write", user: "anna", before: foreign, want: foreign},
	} {
		b, s := newBox(), spec
		if s.User = c.user; c.polkit {
			b.files["/etc/polkit-1/rules.d/other.rules"] = ""
		}
		if c.before != "" {
			b.files[sleepRule] = c.before
		}
		m := manager(t, b, "linux", c.own)
		if err := m.Install(t.Context(), s); err != nil || b.Exists(sleepRule) != (c.want != "") || !strings.Contains(b.files[sleepRule], c.want) {
			t.Errorf("%s: %v\n%s", c.name, err, b.files[sleepRule])
		}
		if err := m.Uninstall(t.Context()); err != nil || b.Exists(sleepRule) != (c.before == foreign) {
			t.Errorf("%s: after uninstall: %v\n%s", c.name, err, b.files[sleepRule])
		}
	}
}
