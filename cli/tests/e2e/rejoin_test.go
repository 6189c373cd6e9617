//go:build e2e && linux

package e2e

import (
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task/system/systemtest/tier"
)

// TestProcRecoveryBesideARunningMember: the home machine stops when it meets the recovered laptop. The laptop alerts until one of the
// commands in that alert is followed.
func TestProcRecoveryBesideARunningMember(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for command, follow := range map[string]func(l *harness.Lab, nas, laptop *harness.Member){
		"lanjobs restart": func(l *harness.Lab, nas, laptop *harness.Member) {
			l.T.Cleanup(func() { l.CLI(nas, "", "stop") })
			l.Must(nas, "restart")
			l.WaitFor(harness.Patience, "both machines are ready", func() bool { return l.Ready(l.Status(laptop)) == 2 })
		},
		"lanjobs doctor": func(l *harness.Lab, nas, laptop *harness.Member) {
			nas.Poweroff()
			// On loopback, a machine that is off still refuses connections. So doctor leaves the offer to the manual.
			l.WaitFor(harness.Patience, "doctor says how to remove nas", func() bool {
				out, _, _ := l.CLI(laptop, "", "doctor")
				return strings.Contains(out, "To remove a machine that is lost")
			})
			l.Want(laptop, 0, "lanjobs node rm NAME", "help", "lost-quorum")
			l.Must(laptop, "node", "rm", "nas", "--yes")
		},
	} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			l := harness.NewLab(t)
			l.Found("nas", "laptop")
			nas, laptop := l.Nodes[0], l.Nodes[1]
			hasRunAMinute := time.Now().Add(time.Minute) // before that, nas would join by itself
			l.WaitFor(harness.Patience, "the laptop has a copy", func() bool { return survey(l, laptop).Voters == 1 && l.Status(nas).Copies == 2 })
			nas.Freeze()
			l.WaitFor(harness.Patience, "no leader", func() bool { return l.Status(laptop).Health == "no_leader" })
			l.Must(laptop, "recover", "--yes", "--cluster", "home")
			time.Sleep(time.Until(hasRunAMinute))
			if v := l.Status(laptop); v.Health != "healthy" || len(v.Alerts) > 0 {
				t.Errorf("before they meet: %s, %+v", v.Health, v.Alerts)
			}

			nas.Thaw()
			says(l, nas, time.Minute, "exists twice")
			l.WaitFor(time.Minute, "the laptop is not healthy", func() bool { return l.Status(laptop).Health == "degraded" })
			if open := l.Status(laptop).Alerts; len(open) != 1 || open[0].Rule != alerts.NotRejoined || !strings.Contains(open[0].Fix, command) {
				t.Fatalf("the alerts are %+v", open)
			}
			follow(l, nas, laptop)
			l.WaitFor(harness.Patience, "the alert ends", func() bool {
				v := l.Status(laptop)
				return v.Health == "healthy" && len(v.Alerts) == 0
			})
		})
	}
}

// TestProcRecoveryKeepsOtherHistories: a machine that joins a recovered cluster saves its history, unless the recovery began with that one.
func TestProcRecoveryKeepsOtherHistories(t *testing.T) {
	t.Parallel()
	for name, changesAtHome := range map[string]bool{"a change at home": true, "the same history": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := harness.NewLab(t)
			l.Found("nas", "laptop")
			nas, laptop := l.Nodes[0], l.Nodes[1]
			l.Must(nas, "node", "promote", "nas", "--only")
			l.WaitFor(harness.Patience, "the laptop has a copy", func() bool { return survey(l, laptop).Voters == 1 && l.Status(nas).Copies == 2 })
			l.Must(laptop, "backup", "save", "--out", laptop.Dir+".backup", "--passphrase-file", passphraseIn(l)) // it waits until all is applied
			if changesAtHome {
				laptop.Poweroff()
				l.Must(nas, "run", "--name", "home-only", "--schedule", "0 3 1 1 *", "--", "true")
				nas.Poweroff()
				laptop.Restart()
			} else {
				nas.Poweroff()
			}
			l.WaitFor(harness.Patience, "no leader", func() bool { return l.Status(laptop).Health == "no_leader" })
			l.Must(laptop, "recover", "--yes", "--cluster", "home")
			nas.Restart()
			l.WaitFor(time.Minute, "both machines work", func() bool { v := l.Status(nas); return v.LeaderName != "" && l.Ready(v) == 2 })
			_, show, isKept := strings.Cut(notices(l, nas), "To look at it: lanjobs ")
			if isKept != changesAtHome {
				t.Fatalf("status says: %s", notices(l, nas))
			}
			if isKept {
				l.Want(nas, 0, "home-only", strings.Fields(show)[:5]...)
			}
		})
	}
}
