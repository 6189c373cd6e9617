package power

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"
)

// logindSuspender implements Suspender with systemd-logind (org.freedesktop.login1(5)).
type logindSuspender struct{}

func (logindSuspender) Check() error {
	l, err := openLogind(context.Background())
	if err != nil {
		return err
	}
	defer l.close()
	var answer string
	if err := l.call(logindManager + ".CanSuspend").Store(&answer); err != nil {
		return fmt.Errorf("systemd-logind: %w", err)
	}
	switch answer {
	case "yes":
		return nil
	case "na":
		return ErrNoSuspend
	}
	// While a lock blocks the sleep, the answer is about the right to ignore that lock, which lanjobs does not want.
	if locks, _ := l.locks(); slices.ContainsFunc(locks, func(k inhibitorLock) bool { return k.blocks("sleep") }) {
		return nil
	}
	return ErrSuspendDenied
}

func (logindSuspender) Use(time.Duration) (Use, error) {
	l, err := openLogind(context.Background())
	if err != nil {
		return Use{}, err
	}
	defer l.close()
	sessions, err := l.sessions()
	if err != nil {
		return Use{}, fmt.Errorf("systemd-logind: %w", err)
	}
	locks, err := l.locks()
	if err != nil {
		return Use{}, fmt.Errorf("systemd-logind: %w", err)
	}
	return useBy(sessions, locks), nil
}

func (logindSuspender) Suspend() error {
	l, err := openLogind(context.Background())
	if err != nil {
		return err
	}
	defer l.close()
	const askForPassword = false
	switch err := l.call(logindManager+".Suspend", askForPassword).Err; {
	case denied(err):
		return fmt.Errorf("%w (%w)", ErrSuspendDenied, err)
	case err != nil:
		return fmt.Errorf("systemd-logind: %w", err)
	}
	return nil
}

// useBy returns who uses a machine with these sessions and locks. logind would suspend in spite of the sessions, and some versions ignore
// the locks of the user who asks.
func useBy(sessions []session, locks []inhibitorLock) (use Use) {
	for _, k := range locks {
		if k.blocks("sleep") || k.blocks("idle") {
			use.By = k.Who + " keeps it awake"
		}
	}
	for _, s := range sessions {
		switch {
		case s.state == "closing" || s.locked || slices.Contains(unmannedClasses, s.class):
		case s.seat != "":
			return Use{By: s.user + " is logged in at the machine", InPerson: true}
		default:
			use.By = s.user + " is logged in"
		}
	}
	return use
}

// unmannedClasses are the classes of sessions in which nobody works: screens that ask for a password, and the systemd of a user.
var unmannedClasses = []string{"greeter", "lock-screen", "manager", "manager-early"}

// session is a login.
type session struct {
	user, class string
	seat        string // empty if the login has no screen and keyboard at the machine, as with SSH
	state       string // "closing" if the user has logged out, and only some programs still run
	locked      bool   // the screen is locked
}

func (l *logind) sessions() (all []session, err error) {
	var listed []struct {
		ID         string
		UID        uint32
		User, Seat string
		Path       dbus.ObjectPath
	}
	if err := l.call(logindManager + ".ListSessions").Store(&listed); err != nil {
		return nil, err
	}
	for _, entry := range listed {
		var properties map[string]dbus.Variant
		if err := l.callAt(entry.Path, "org.freedesktop.DBus.Properties.GetAll", logindName+".Session").Store(&properties); err != nil {
			return nil, err
		}
		s := session{user: entry.User, seat: entry.Seat} // a missing property makes the session count as one in use
		s.class, _ = properties["Class"].Value().(string)
		s.state, _ = properties["State"].Value().(string)
		s.locked, _ = properties["LockedHint"].Value().(bool)
		all = append(all, s)
	}
	return all, nil
}

// inhibitorLock is an entry of logind's ListInhibitors.
type inhibitorLock struct {
	What, Who, Why, Mode string
	UID, PID             uint32
}

func (k inhibitorLock) blocks(what string) bool {
	return k.Mode != "delay" && slices.Contains(strings.Split(k.What, ":"), what)
}

func (l *logind) locks() (all []inhibitorLock, err error) {
	err = l.call(logindManager + ".ListInhibitors").Store(&all)
	return all, err
}
