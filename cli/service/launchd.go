package service

import (
	"context"
	"path/filepath"
	"regexp"
	"strconv"
)

// launchd implements Manager for macOS. By default it installs a launch daemon, which starts before anybody logs in and may
// always use the local network. With --user it installs a launch agent, which gets "no route to host" until the user allows each
// new binary.
type launchd struct {
	host Host
	user bool
}

func (l *launchd) Check(context.Context) error { return nil } // launchd runs on every Mac

func (l *launchd) path() string {
	if l.user {
		return filepath.Join(l.host.Home(), "Library", "LaunchAgents", Name+".plist")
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
	return l.path(), render("launchd.plist.tmpl", spec, l.user, false)
}

func (l *launchd) Install(ctx context.Context, spec Spec) error {
	place, text := l.Unit(spec)
	return replaceUnit(l.host, place, text, func() error {
		_ = l.ctl(ctx, "bootout", l.target()) // unload an earlier service, if any, so that the new file is read
		if err := l.ctl(ctx, "enable", l.target()); err != nil {
			return err
		}
		return l.ctl(ctx, "bootstrap", l.domain(), place)
	})
}

func (l *launchd) loaded(ctx context.Context) (string, bool) {
	out, err := l.host.Run(ctx, "launchctl", "print", l.target())
	return out, err == nil
}

func (l *launchd) Uninstall(ctx context.Context) error {
	if err := l.Stop(ctx); err != nil || !l.host.Exists(l.path()) {
		return err
	}
	return l.host.Remove(l.path())
}

func (l *launchd) Start(ctx context.Context) error {
	if _, ok := l.loaded(ctx); ok {
		return l.ctl(ctx, "kickstart", l.target())
	}
	return l.ctl(ctx, "bootstrap", l.domain(), l.path())
}

func (l *launchd) ctl(ctx context.Context, args ...string) error {
	_, err := l.host.Run(ctx, "launchctl", args...)
	return err
}

// Stop implements Manager. The service starts again at the next boot.
func (l *launchd) Stop(ctx context.Context) error {
	if _, ok := l.loaded(ctx); !ok {
		return nil
	}
	return l.ctl(ctx, "bootout", l.target())
}

var launchdPID = regexp.MustCompile(`(?m)^\s*pid = (\d+)`)

func (l *launchd) State(ctx context.Context) (State, error) {
	st := State{Manager: "launchd", Unit: l.path(), OfUser: l.user}
	text, err := l.host.ReadFile(st.Unit)
	if err != nil {
		return st, nil
	}
	st.read(string(text))
	st.AtBoot = true
	out, ok := l.loaded(ctx)
	if m := launchdPID.FindStringSubmatch(out); ok && m != nil {
		st.PID, _ = strconv.Atoi(m[1])
	}
	st.Running = st.PID != 0
	return st, nil
}
