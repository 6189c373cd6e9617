package service

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task/system/systemtest"
)

const plist = "/Library/LaunchDaemons/lanjobs.plist"

// mac is a machine with the launchd of macOS. bootout returns at once, and the service stays known until its process has ended. Until
// then, and for a moment longer, bootstrap fails with 5. print fails with 113 for an unknown service, and bootout with 3.
type mac struct {
	*box
	stopsIn, settles time.Duration
	bootoutCode      int    // the exit code of a bootout
	refuses          string // launchd refuses a file that contains this

	text string    // the file from which the service was loaded, or ""
	gone time.Time // when the service ends, after a bootout
}

func (m *mac) known() bool { return m.text != "" && (m.gone.IsZero() || time.Now().Before(m.gone)) }

// runs reports whether a service runs with a program, and has not been told to end.
func (m *mac) runs(program string) bool {
	return m.gone.IsZero() && strings.Contains(m.text, "<string>"+program+"</string>")
}

func (m *mac) Run(ctx context.Context, name string, args ...string) (string, error) {
	line, code := name+" "+strings.Join(args, " "), 0
	switch {
	case ctx.Err() != nil:
		code = -1
	case line == "launchctl enable system/lanjobs":
	case line == "launchctl print system/lanjobs" && m.known():
		return "system/lanjobs = {\n\tstate = running\n\tpid = 4711\n}", nil
	case line == "launchctl print system/lanjobs", line == "launchctl kickstart system/lanjobs" && !m.known():
		code = 113
	case line == "launchctl kickstart system/lanjobs":
	case line == "launchctl bootout system/lanjobs" && !m.known():
		code = 3
	case line == "launchctl bootout system/lanjobs":
		if code = m.bootoutCode; code == 0 || code == 36 {
			m.gone = time.Now().Add(m.stopsIn)
		}
	case line == "launchctl bootstrap system "+plist:
		if text := m.files[plist]; m.known() || time.Now().Before(m.gone.Add(m.settles)) || text == "" || m.refuses != "" && strings.Contains(text, m.refuses) {
			code = 5
		} else {
			m.text, m.gone = text, time.Time{}
		}
	default:
		code = 64
	}
	if code != 0 {
		return "", &ExitError{code, fmt.Sprintf("%s failed: %d", line, code)}
	}
	return "", nil
}

// onMac runs a test in virtual time, on a Mac whose service is running. newer is the spec of another program.
func onMac(t *testing.T, m mac, test func(t *testing.T, m *mac, l Manager, newer Spec)) {
	synctest.Test(t, func(t *testing.T) {
		m.box = newBox()
		l, newer := &launchd{host: &m}, spec
		newer.Exe = "/opt/newer"
		if err := l.Install(t.Context(), spec); err != nil || !m.runs(spec.Exe) {
			t.Fatalf("first install: %v", err)
		}
		test(t, &m, l, newer)
	})
}

func TestLaunchdReplacesAServiceThatStopsSlowly(t *testing.T) {
	for _, m := range []mac{{}, {stopsIn: 90 * time.Second, settles: 5 * time.Second}, {stopsIn: 20 * time.Second, bootoutCode: 36}} {
		onMac(t, m, func(t *testing.T, m *mac, l Manager, newer Spec) {
			if err := l.Install(t.Context(), newer); err != nil || !m.runs(newer.Exe) {
				t.Errorf("stops in %s: %v", m.stopsIn, err)
			}
			want := State{Manager: "launchd", Unit: plist, Installed: true, Ours: true, Running: true, AtBoot: true, PID: 4711, User: "anna", DataDir: spec.DataDir, Exe: newer.Exe}
			if st, err := l.State(t.Context()); err != nil || st != want {
				t.Errorf("%+v %v", st, err)
			}
		})
	}
}

func TestLaunchdLoadsTheEarlierServiceAfterARefusal(t *testing.T) {
	onMac(t, mac{stopsIn: time.Minute, refuses: "/opt/newer"}, func(t *testing.T, m *mac, l Manager, newer Spec) {
		undone := false
		newer.Undo = func() { undone = !m.known() }
		err := l.Install(t.Context(), newer)
		if !exitedWith(err, 5) || !m.runs(spec.Exe) || m.files[plist] != m.text || !undone {
			t.Errorf("%v; the earlier service runs: %t; its program was put back first: %t", err, m.runs(spec.Exe), undone)
		}
		m.refuses = "lanjobs"
		if err := l.Install(t.Context(), newer); err == nil || !strings.Contains(err.Error(), "the node is off") {
			t.Errorf("both refused: %v", err)
		}
	})
}

func TestLaunchdLoadsTheEarlierServiceAfterCtrlC(t *testing.T) {
	onMac(t, mac{stopsIn: time.Minute}, func(t *testing.T, m *mac, l Manager, newer Spec) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := l.Install(ctx, newer); !errors.Is(err, context.DeadlineExceeded) || !m.runs(spec.Exe) {
			t.Errorf("%v; the earlier service runs: %t", err, m.runs(spec.Exe))
		}
	})
}

func TestLaunchdStopWaitsForTheNode(t *testing.T) {
	onMac(t, mac{stopsIn: 40 * time.Second, settles: 5 * time.Second}, func(t *testing.T, m *mac, l Manager, _ Spec) {
		for range 2 {
			if err := l.Stop(t.Context()); err != nil || m.known() {
				t.Fatalf("stop: %v; still known: %t", err, m.known())
			}
		}
		if st, err := l.State(t.Context()); err != nil || !st.Installed || st.Running {
			t.Errorf("%+v %v", st, err)
		}
		if err := l.Start(t.Context()); err != nil || !m.runs(spec.Exe) {
			t.Errorf("start: %v", err)
		}
		if err := l.Uninstall(t.Context()); err != nil || m.known() || m.Exists(plist) {
			t.Errorf("uninstall: %v", err)
		}
	})
}

func TestLaunchdGivesUpOnANodeThatNeverStops(t *testing.T) {
	onMac(t, mac{stopsIn: time.Hour}, func(t *testing.T, m *mac, l Manager, _ Spec) {
		began := time.Now()
		if err := l.Uninstall(t.Context()); err == nil || time.Since(began) != 95*time.Second || !m.Exists(plist) {
			t.Errorf("%v after %s", err, time.Since(began))
		}
	})
}

func TestLaunchdReportsARefusedBootoutAtOnce(t *testing.T) {
	onMac(t, mac{bootoutCode: 1}, func(t *testing.T, m *mac, l Manager, newer Spec) {
		began := time.Now()
		if err := l.Install(t.Context(), newer); !exitedWith(err, 1) || time.Since(began) > 0 || !m.runs(spec.Exe) || m.files[plist] != m.text {
			t.Errorf("%v after %s", err, time.Since(began))
		}
	})
}

func TestRunKeepsTheExitCodeAndTheCause(t *testing.T) {
	systemtest.NeedUnixPrograms(t, "sh")
	_, err := System{}.Run(t.Context(), "sh", "-c", `printf '%s: 5\nTry again as root.\n' refused; exit 5`)
	if !exitedWith(err, 5) || !strings.HasSuffix(err.Error(), "refused: 5; Try again as root") {
		t.Error(err)
	}
	if _, err := (System{}).Run(t.Context(), "/no/such/program"); !exitedWith(err, -1) {
		t.Error(err)
	}
}
