package power

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"time"
)

// macWith returns a Mac whose programs give these answers. Every other command is a change, and is added to changes.
func macWith(answers map[string]string, changes *[]string) mac {
	return mac{sudo: true, allowed: func() bool { return true }, run: func(program string, args ...string) (string, error) {
		line := strings.Join(append([]string{path.Base(program)}, args...), " ")
		answer, known := answers[line]
		if !known {
			*changes = append(*changes, line)
		}
		return answer, nil
	}}
}

func TestMacReplacesOnlyItsOwnAlarm(t *testing.T) {
	const others = "Repeating power events:\n  wakepoweron at 7:00AM every day\nScheduled power events:\n" +
		" [0]  wake at 03/04/2027 01:00:00 by 'com.apple.alarm.user-invisible'\n [1]  wake at 03/04/2027 02:58:00 by 'lanjobs-backup'\n"
	const set, cancel = "sudo -n /usr/bin/pmset schedule wake 03/04/27 02:58:00 lanjobs", "sudo -n /usr/bin/pmset schedule cancel wake 03/03/27 23:10:00 lanjobs"
	at := time.Date(2027, 3, 4, 2, 58, 0, 5, time.Local).UTC()
	for _, c := range []struct {
		own  string
		at   time.Time
		want []string
	}{
		{"", at, []string{set}},
		{"", time.Time{}, nil},
		{"03/04/2027 02:58:00", at, nil},
		{"03/03/2027 23:10:00", at, []string{set, cancel}},
		{"03/03/27 23:10:00", time.Time{}, []string{cancel}},
	} {
		var changes []string
		m := macWith(map[string]string{"pmset -g sched": others + " [2]  wake at " + c.own + " by 'lanjobs'\n"}, &changes)
		if err := (macAlarm{m}).Set(c.at); err != nil || !slices.Equal(changes, c.want) {
			t.Errorf("from %q to %s: %q, %v", c.own, c.at, changes, err)
		}
	}
}

func TestMacWithoutTheRuleDoesNotTrySudo(t *testing.T) {
	var changes []string
	m := macWith(map[string]string{"pmset -g sched": ""}, &changes)
	m.allowed = func() bool { return false }
	if err := (macAlarm{m}).Set(time.Now()); !errors.Is(err, ErrAlarmDenied) || !errors.Is(macSuspender{m}.Check(), ErrSuspendDenied) || changes != nil {
		t.Errorf("%v, %q", err, changes)
	}
	m.sudo = false
	if err := (macSuspender{m}).Suspend(); err != nil || (macAlarm{m}).Check() != nil || !slices.Equal(changes, []string{"pmset sleepnow"}) {
		t.Errorf("as root: %v, %q", err, changes)
	}
}

func TestWhoUsesAMac(t *testing.T) {
	const input, assertions = "ioreg -r -d 1 -c IOHIDSystem", "pmset -g assertions"
	unused := map[string]string{
		input:      "+-o IOHIDSystem\n    {\n      \"HIDIdleTime\" = 595000000000\n    }\n",
		"who":      "anna     console  Mar  1 09:12 \nanna     ttys000  Mar  1 09:15 \n",
		assertions: "Assertion status system-wide:\n   UserIsActive                   1\n   PreventSystemSleep             0\n   PreventUserIdleSystemSleep     0\n",
	}
	for _, c := range []struct {
		command, answer, by string
		inPerson, fails     bool
	}{
		{},
		{command: input, answer: ` "HIDIdleTime" = 400000000000`, by: "keyboard", inPerson: true},
		{command: input, answer: "", fails: true},
		{command: "who", answer: "ben      ttys001  Mar  4 03:01 (192.168.1.7)\n", by: "ben"},
		{command: assertions, answer: "   PreventUserIdleSystemSleep     1\n", by: "PreventUserIdleSystemSleep"},
	} {
		answers := maps.Clone(unused)
		answers[c.command] = c.answer
		use, err := macSuspender{macWith(answers, nil)}.Use(10 * time.Minute)
		if (err != nil) != c.fails || use.InPerson != c.inPerson || (use.By == "") != (c.by == "") || !strings.Contains(use.By, c.by) {
			t.Errorf("%q: %+v, %v", c.answer, use, err)
		}
	}
}

func TestMacSaysWhetherItWakesForTheNetwork(t *testing.T) {
	for line, want := range map[string]Setting{" womp                 1\n": SettingOn, " womp                 0\n": SettingOff, "": SettingUnknown} {
		if got := macWith(map[string]string{"pmset -g": "Currently in use:\n sleep                1\n" + line}, nil).cards(); got[0].Wakes != want {
			t.Errorf("%q: %+v", line, got)
		}
	}
}
