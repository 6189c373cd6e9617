package power

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/system/reading"
)

// Names of systemd's login manager on the system bus.
const (
	logindName      = "org.freedesktop.login1"
	logindPath      = "/org/freedesktop/login1"
	logindManager   = logindName + ".Manager"
	busAccessDenied = "org.freedesktop.DBus.Error.AccessDenied"
	busAuthRequired = "org.freedesktop.DBus.Error.InteractiveAuthorizationRequired"
)

// busTimeout is the timeout of one D-Bus call.
const busTimeout = 5 * time.Second

// logind is a connection to systemd-logind over the system bus.
type logind struct {
	conn   *dbus.Conn
	hangUp context.CancelFunc
}

// openLogind connects until ctx ends. It gives up on a bus that accepts the connection and does not answer.
func openLogind(ctx context.Context) (*logind, error) {
	ctx, hangUp := context.WithCancel(ctx)
	timeout := time.AfterFunc(busTimeout, hangUp)
	conn, err := dbus.ConnectSystemBus(dbus.WithContext(ctx))
	if !timeout.Stop() {
		err = fmt.Errorf("%w within %s", reading.ErrNoAnswer, busTimeout)
	}
	if err != nil {
		hangUp()
		return nil, fmt.Errorf("no system bus (%w)", err)
	}
	return &logind{conn, hangUp}, nil
}

func (l *logind) close() {
	_ = l.conn.Close()
	l.hangUp()
}

func (l *logind) call(method string, args ...any) *dbus.Call {
	return l.callAt(logindPath, method, args...)
}

func (l *logind) callAt(path dbus.ObjectPath, method string, args ...any) *dbus.Call {
	ctx, cancel := context.WithTimeout(l.conn.Context(), busTimeout)
	defer cancel()
	return l.conn.Object(logindName, path).CallWithContext(ctx, method, 0, args...)
}

// inhibit takes an inhibitor lock from systemd-logind. The lock lasts until the returned file is closed or this process exits, even without
// the D-Bus connection.
func (l *logind) inhibit(what, why, mode string) (*os.File, error) {
	var fd dbus.UnixFD
	if err := l.call(logindManager+".Inhibit", what, "lanjobs", why, mode).Store(&fd); err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), "inhibitor"), nil
}

func (l *logind) present() error {
	var owned bool
	ctx, cancel := context.WithTimeout(l.conn.Context(), busTimeout)
	defer cancel()
	err := l.conn.BusObject().CallWithContext(ctx, "org.freedesktop.DBus.NameHasOwner", 0, logindName).Store(&owned)
	if err == nil && !owned {
		err = errors.New("systemd-logind is not running")
	}
	return err
}

func denied(err error) bool {
	e, ok := errors.AsType[dbus.Error](err)
	return ok && (e.Name == busAccessDenied || e.Name == busAuthRequired)
}

// SystemInhibitor returns the Inhibitor of this system, which takes locks of systemd-logind.
func SystemInhibitor() Inhibitor { return logindInhibitor{} }

type logindInhibitor struct{}

func (logindInhibitor) Check() error {
	l, err := openLogind(context.Background())
	if err != nil {
		return err
	}
	defer l.close()
	return l.present()
}

// Take blocks idle sleep, and also requested sleep unless it is forced. polkit may deny either to a user who is not logged in locally.
// The machine still sleeps when the lid is closed, unless logind.conf says otherwise (LidSwitchIgnoreInhibited).
func (logindInhibitor) Take() (*Lock, error) {
	l, err := openLogind(context.Background())
	if err != nil {
		return nil, err
	}
	defer l.close()
	const why = "tasks are running"
	// Take two locks. logind 252 checks one lock of both kinds against the polkit action for the lid switch, and denies it.
	idle, err := l.inhibit("idle", why, "block")
	if err != nil {
		return nil, fmt.Errorf("systemd-logind: %w", err)
	}
	sleep, err := l.inhibit("sleep", why, "block")
	switch {
	case denied(err):
		return &Lock{What: "idle sleep only (no permission to prevent more)", Partial: true, Release: func() { release(idle) }}, nil
	case err != nil:
		release(idle)
		return nil, fmt.Errorf("systemd-logind: %w", err)
	}
	return &Lock{What: "sleep and idle", Release: func() { release(idle, sleep) }}, nil
}

// release releases locks. It skips those that are nil or already released.
func release(locks ...*os.File) {
	for _, lock := range locks {
		_ = lock.Close()
	}
}

// The default and maximum time for which lanjobs delays a system sleep. InhibitDelayMaxSec in logind.conf sets the actual time.
const (
	defaultDelay = 5 * time.Second
	maxDelay     = 30 * time.Second
)

// WatchSleep notifies s of each sleep and shutdown until ctx ends. It uses delay locks of systemd-logind.
func WatchSleep(ctx context.Context, clock task.Clock, s Sleeper) error {
	for ctx.Err() == nil {
		err := watchLogind(ctx, s)
		if ctx.Err() != nil {
			return nil
		}
		s.Watching(err)
		async.Sleep(ctx, clock, retryNotices)
	}
	return nil
}

// watchLogind watches for sleeps over one connection. It returns an error when the connection breaks.
func watchLogind(ctx context.Context, s Sleeper) error {
	l, err := openLogind(ctx)
	if err != nil {
		return err
	}
	defer l.close()
	signals := make(chan *dbus.Signal, 16)
	l.conn.Signal(signals)
	err = l.conn.AddMatchSignalContext(ctx, dbus.WithMatchSender(logindName), dbus.WithMatchInterface(logindManager), dbus.WithMatchObjectPath(logindPath))
	if err != nil {
		return err
	}
	sleep, err := l.delay("sleep")
	if err != nil {
		return fmt.Errorf("systemd-logind: %w", err)
	}
	shutdown, _ := l.delay("shutdown") // without this lock the announcement still comes, but the system does not wait
	defer func() { release(sleep, shutdown) }()
	budget := l.budget() // ask now, because logind is slow to answer when a sleep begins
	s.Watching(nil)
	for {
		select {
		case <-ctx.Done():
			return nil
		case sig, open := <-signals:
			if !open {
				return errors.New("the system bus has closed the connection")
			}
			switch announcementIn(sig) {
			case announcement{"PrepareForSleep", true}:
				s.Sleeps(budget)
				release(sleep)
			case announcement{"PrepareForSleep", false}:
				s.Woke()
				release(sleep)
				if sleep, err = l.delay("sleep"); err != nil {
					return fmt.Errorf("systemd-logind: %w", err)
				}
				budget = l.budget()
			case announcement{"PrepareForShutdown", true}:
				s.ShutsDown(true)
				release(shutdown)
			case announcement{"PrepareForShutdown", false}:
				s.ShutsDown(false)
				release(shutdown)
				shutdown, _ = l.delay("shutdown")
			}
		}
	}
}

// delay takes a lock that delays a sleep or a shutdown. NetworkManager's hook looks for it (cli/localnode/service/networkmanager.sh).
func (l *logind) delay(what string) (*os.File, error) {
	return l.inhibit(what, "moves its tasks to other machines first", "delay")
}

// budget returns how long the node may prepare for a sleep. It reserves a tenth of logind's delay for releasing the lock.
func (l *logind) budget() time.Duration {
	d := defaultDelay
	var v dbus.Variant
	if err := l.call("org.freedesktop.DBus.Properties.Get", logindManager, "InhibitDelayMaxUSec").Store(&v); err == nil {
		if us, ok := v.Value().(uint64); ok {
			d = time.Duration(min(us, uint64(maxDelay/time.Microsecond))) * time.Microsecond
		}
	}
	return d - d/10
}

// announcement is a signal of logind. begins is true before a sleep or shutdown, and false after it or if it was canceled.
type announcement struct {
	name   string
	begins bool
}

// announcementIn returns the zero value for any other kind of signal.
func announcementIn(sig *dbus.Signal) announcement {
	var begins bool
	if sig == nil || dbus.Store(sig.Body, &begins) != nil {
		return announcement{}
	}
	return announcement{strings.TrimPrefix(sig.Name, logindManager+"."), begins}
}

// Battery reports whether this machine has a battery, and whether it runs on it now.
func Battery(context.Context) (has, on bool, err error) {
	has, on = batteryUnder("/sys/class/power_supply")
	return has, on, nil
}

func batteryUnder(dir string) (has, on bool) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return false, false
	}
	var all []supply
	for _, e := range entries {
		read := func(name string) string { return readWord(filepath.Join(dir, e.Name()), name) }
		all = append(all, supply{kind: read("type"), scope: read("scope"), online: read("online"), status: read("status")})
	}
	return fedBy(all)
}
