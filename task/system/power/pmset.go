package power

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// mac wakes a Mac and puts it to sleep, with the programs of macOS. It builds on every system, so that its tests run everywhere.
type mac struct {
	// run runs a program and returns its output.
	run func(program string, args ...string) (string, error)
	// sudo is true if the node is not root. Then the rule of lanjobs service install must allow each change (cli/localnode/service/sudoers.go).
	sudo bool
	// allowed reports whether that rule exists.
	allowed func() bool
}

const (
	pmset = "/usr/bin/pmset"
	// pmsetOwner marks the alarms of lanjobs among the scheduled power events, of which macOS keeps a list.
	pmsetOwner = "lanjobs"
	pmsetTime  = "01/02/06 15:04:05" // in local time
)

// change runs pmset as root.
func (m mac) change(args ...string) (err error) {
	if m.sudo {
		_, err = m.run("/usr/bin/sudo", append([]string{"-n", pmset}, args...)...)
	} else {
		_, err = m.run(pmset, args...)
	}
	return err
}

// check returns denied if the node may not change anything.
func (m mac) check(denied error) error {
	if m.sudo && !m.allowed() {
		return denied
	}
	return nil
}

// macAlarm implements Alarm with "pmset schedule".
type macAlarm struct{ mac }

func (m macAlarm) Check() error { return m.check(ErrAlarmDenied) }

// Set also cancels an alarm that a crashed node has left behind. It sets the new alarm first, because the Mac may sleep at any moment.
func (m macAlarm) Set(at time.Time) error {
	listed, err := m.run(pmset, "-g", "sched")
	if err != nil {
		return err
	}
	var changes [][]string
	wanted, missing := at.Local().Format(pmsetTime), !at.IsZero()
	// A line is like " [0]  wake at 12/27/2026 02:58:00 by 'lanjobs'". Older versions print two digits of the year.
	own := regexp.MustCompile(`wake at (\d\d/\d\d/)(?:\d\d)?(\d\d \d\d:\d\d:\d\d) by '` + pmsetOwner + `'`)
	for _, event := range own.FindAllStringSubmatch(listed, -1) {
		if when := event[1] + event[2]; when == wanted {
			missing = false
		} else {
			changes = append(changes, []string{"schedule", "cancel", "wake", when, pmsetOwner})
		}
	}
	if missing {
		changes = append([][]string{{"schedule", "wake", wanted, pmsetOwner}}, changes...)
	}
	for _, args := range changes {
		if err := m.Check(); err != nil {
			return err
		}
		if err := m.change(args...); err != nil {
			return err
		}
	}
	return nil
}

// macSuspender implements Suspender.
type macSuspender struct{ mac }

func (m macSuspender) Check() error   { return m.check(ErrSuspendDenied) }
func (m macSuspender) Suspend() error { return m.change("sleepnow") }

// wakingInput is how long after a waking macOS may reset the time of the last input by itself.
const wakingInput = 15 * time.Second

// Use does not count a login at the screen, which on most Macs never ends. It asks for the last input instead.
func (m macSuspender) Use(within time.Duration) (Use, error) {
	devices, err := m.run("/usr/sbin/ioreg", "-r", "-d", "1", "-c", "IOHIDSystem")
	if err != nil {
		return Use{}, err
	}
	idle, found := numberAfter(`"HIDIdleTime" =`, devices)
	switch {
	case !found:
		return Use{}, errors.New("ioreg does not say when the keyboard was last used")
	case time.Duration(idle) < within-wakingInput:
		return Use{By: "somebody has used its keyboard or mouse", InPerson: true}, nil
	}
	logins, err := m.run("/usr/bin/who")
	if err != nil {
		return Use{}, err
	}
	for line := range strings.Lines(logins) {
		if strings.HasSuffix(strings.TrimSpace(line), ")") { // a remote login ends with its host in brackets
			return Use{By: strings.Fields(line)[0] + " is logged in"}, nil
		}
	}
	assertions, err := m.run(pmset, "-g", "assertions")
	if err != nil {
		return Use{}, err
	}
	for _, kind := range []string{"PreventUserIdleSystemSleep", "PreventUserIdleDisplaySleep", "PreventSystemSleep", "NetworkClientActive"} {
		if n, _ := numberAfter(kind, assertions); n > 0 {
			return Use{By: "a program keeps it awake (" + kind + ")"}, nil
		}
	}
	return Use{}, nil
}

// cards returns one entry for all cards, because macOS has one switch for them: "Wake for network access".
func (m mac) cards() []Card {
	settings, _ := m.run(pmset, "-g") // without an answer, the setting is unknown
	card := Card{Name: "the network cards"}
	switch n, found := numberAfter("womp", settings); {
	case found && n == 0:
		card.Wakes = SettingOff
	case found:
		card.Wakes = SettingOn
	}
	return []Card{card}
}

// numberAfter returns the number that follows the first occurrence of a label in a text.
func numberAfter(label, text string) (n int64, found bool) {
	m := regexp.MustCompile(`\s` + regexp.QuoteMeta(label) + ` +(\d+)`).FindStringSubmatch(text)
	if m == nil {
		return 0, false
	}
	n, err := strconv.ParseInt(m[1], 10, 64)
	return n, err == nil
}
