package service

import (
	"context"
	"fmt"
	"path"
	"strconv"
	"time"

	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// launchd implements Manager for macOS. By default it installs a launch daemon, which starts before anybody logs in. With --user it
// installs a launch agent. macOS may keep either from the local network: see macos.LocalNetworkFix.
type launchd struct {
	host Host
	user bool
}

func (l *launchd) Check(context.Context) error { return nil } // launchd runs on every Mac

func (l *launchd) path() string {
	if l.user {
		return path.Join(l.host.Home(), "Library", "LaunchAgents", Name+".plist")
	}
	return "/Library/LaunchDaemons/" + Name + ".plist"
}

func (l *launchd) domain() string {
	if l.user {
		return "gui/" + strconv.Itoa(l.host.UID())
	}
	return "system"
}

func (l *launchd) target() string { return l.domain() + "/" + Name }

func (l *launchd) Unit(spec Spec) (place, text string) {
	return l.path(), render("launchd.plist.tmpl", spec, l.user, systemdCan{})
}

// Install implements Manager.
func (l *launchd) Install(ctx context.Context, spec Spec) error {
	if l.user {
		return l.load(ctx, spec)
	}
	denied := allowPmset(ctx, l.host, spec) // first, because the node sets its alarm as it starts
	if err := l.load(ctx, spec); err != nil || denied == nil {
		return err
	}
	return &Warning{"the rule with which lanjobs wakes this Mac was not changed (" + denied.Error() + ")"}
}

// load replaces the service. If launchd refuses the new one, the earlier one is loaded again.
func (l *launchd) load(ctx context.Context, spec Spec) error {
	place, text := l.Unit(spec)
	removed := false // an earlier service was told to end
	err := replaceUnit(l.host, place, text, func() (err error) {
		if removed, err = l.bootout(ctx); removed { // launchd reads the file only when it loads the service
			err = l.awaitUnloaded(ctx)
		}
		if err == nil {
			err = l.ctl(ctx, "enable", l.target())
		}
		if err != nil {
			return err
		}
		return l.bootstrap(ctx)
	})
	if err == nil || !removed || !l.host.Exists(place) {
		return err
	}
	return startEarlier(ctx, spec, err, func(ctx context.Context) error {
		if err := l.awaitUnloaded(ctx); err != nil {
			return err
		}
		return l.bootstrap(ctx)
	})
}

// The exit codes of launchctl that mean "not yet". They are error numbers of macOS.
const (
	launchdIO         = 5  // EIO: bootstrap gives this for many causes, among them a service that is still being removed
	launchdInProgress = 36 // EINPROGRESS
	launchdAlready    = 37 // EALREADY
)

const (
	unloadTimeout    = 95 * time.Second // launchd kills the node after the 90 seconds of ExitTimeOut
	bootstrapTimeout = 15 * time.Second
	launchdPoll      = 500 * time.Millisecond
)

// bootout tells launchd to stop and remove the service, and reports whether it does. The node may still be running afterwards.
func (l *launchd) bootout(ctx context.Context) (removes bool, err error) {
	if _, ok := l.loaded(ctx); !ok {
		return false, context.Cause(ctx)
	}
	err = l.ctl(ctx, "bootout", l.target())
	if err == nil || exitedWith(err, launchdInProgress, launchdAlready) || ctx.Err() != nil { // an interrupted launchctl may have sent its request
		return true, nil
	}
	if _, ok := l.loaded(ctx); !ok {
		return true, nil
	}
	return false, err
}

// awaitUnloaded waits until launchd no longer knows the service.
func (l *launchd) awaitUnloaded(ctx context.Context) error {
	return retry(ctx, unloadTimeout, func() (again bool, err error) {
		if _, ok := l.loaded(ctx); !ok {
			return false, context.Cause(ctx)
		}
		return true, fmt.Errorf("the service has not stopped within %s. See: %s", unloadTimeout, paste.Command("launchctl print %s", l.target()))
	})
}

// bootstrap loads and starts the service. launchd may refuse that for some seconds after it has removed one of the same name.
func (l *launchd) bootstrap(ctx context.Context) error {
	return retry(ctx, bootstrapTimeout, func() (again bool, err error) {
		err = l.ctl(ctx, "bootstrap", l.domain(), l.path())
		return exitedWith(err, launchdIO, launchdInProgress, launchdAlready), err
	})
}

// retry calls try until it no longer asks for that, or the time is over. It returns the last error.
func retry(ctx context.Context, timeout time.Duration, try func() (again bool, err error)) error {
	for end := time.Now().Add(timeout); ; {
		again, err := try()
		if !again || !time.Now().Before(end) {
			return err
		}
		select {
		case <-time.After(launchdPoll):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// loaded returns what launchd says about the service, and reports whether it knows it.
func (l *launchd) loaded(ctx context.Context) (string, bool) {
	out, err := l.host.Run(ctx, "launchctl", "print", l.target())
	return out, err == nil
}

func (l *launchd) Uninstall(ctx context.Context) error {
	if err := l.Stop(ctx); err != nil || !l.host.Exists(l.path()) {
		return err
	}
	if err := l.host.Remove(l.path()); err != nil || l.user {
		return err
	}
	return removeOwn(l.host, wakeRule)
}

func (l *launchd) Start(ctx context.Context) error {
	if _, ok := l.loaded(ctx); ok {
		return l.ctl(ctx, "kickstart", l.target())
	}
	return l.bootstrap(ctx)
}

func (l *launchd) ctl(ctx context.Context, args ...string) error {
	_, err := l.host.Run(ctx, "launchctl", args...)
	return err
}

// Stop implements Manager. The service starts again at the next boot.
func (l *launchd) Stop(ctx context.Context) error {
	if removes, err := l.bootout(ctx); !removes {
		return err
	}
	return l.awaitUnloaded(ctx)
}

var launchdPID = lazy.Regexp(`(?m)^\s*pid = (\d+)`)

func (l *launchd) State(ctx context.Context) (State, error) {
	st := State{Manager: "launchd", Unit: l.path(), OfUser: l.user}
	text, err := l.host.ReadFile(st.Unit)
	if err != nil {
		return st, nil
	}
	st.read(string(text))
	st.AtBoot = true
	out, ok := l.loaded(ctx)
	if m := launchdPID().FindStringSubmatch(out); ok && m != nil {
		st.PID, _ = strconv.Atoi(m[1])
	}
	st.Running = st.PID != 0
	return st, nil
}
