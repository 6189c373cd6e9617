package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"lanjobs/task/text/lazy"
)

// systemd implements Manager for Linux.
type systemd struct {
	host Host
	user bool
}

// subgroupSince is the first systemd version with DelegateSubgroup. Older versions cannot restart a node that uses cgroups while
// its guard process still supervises tasks. There lanjobs enforces no resource limits, so that tasks can survive a restart.
const subgroupSince = 254

var systemdVersion = lazy.Regexp(`systemd (\d+)`)

// version returns systemd's version, or 0 if it is unknown. Then no newer features are used.
func (s *systemd) version() (n int) {
	out, _ := s.host.Run(context.Background(), "systemctl", "--version")
	if m := systemdVersion().FindStringSubmatch(out); m != nil {
		n, _ = strconv.Atoi(m[1])
	}
	return n
}

func (s *systemd) Check(context.Context) error {
	h, user := s.host, s.user
	switch runtime := h.Getenv("XDG_RUNTIME_DIR"); {
	case user && (runtime == "" || !h.Exists(path.Join(runtime, "systemd"))):
		return fmt.Errorf("%w: systemd does not run for this user (no %s/systemd)", ErrNoManager, cmp.Or(runtime, "$XDG_RUNTIME_DIR"))
	case !user && !h.Exists("/run/systemd/system"):
		return fmt.Errorf("%w: systemd does not run here (a container?)", ErrNoManager)
	}
	return nil
}

func (s *systemd) path() string {
	if s.user {
		config := cmp.Or(s.host.Getenv("XDG_CONFIG_HOME"), path.Join(s.host.Home(), ".config"))
		return path.Join(config, "systemd", "user", Name+".service")
	}
	return "/etc/systemd/system/" + Name + ".service"
}

func (s *systemd) ctl(ctx context.Context, args ...string) (string, error) {
	if s.user {
		args = append([]string{"--user"}, args...)
	}
	return s.host.Run(ctx, "systemctl", args...)
}

// systemdCan says which optional lines a unit gets.
type systemdCan struct {
	Subgroup bool // DelegateSubgroup
	Alarm    bool // the capability to set an alarm
}

func (s *systemd) Unit(spec Spec) (place, text string) {
	can := systemdCan{Subgroup: s.version() >= subgroupSince, Alarm: spec.Wakes && s.grantsAlarm()}
	return s.path(), render("systemd.service.tmpl", spec, s.user, can)
}

// grantsAlarm reports whether systemd can give a service CAP_WAKE_ALARM. The systemd of a user has it from version 254 on, unless PAM says
// otherwise, and one in a container may lack it. A unit that asks for it in vain does not start.
func (s *systemd) grantsAlarm() bool {
	args := []string{"--quiet", "--wait", "--collect", "--property=AmbientCapabilities=CAP_WAKE_ALARM", "true"}
	if s.user {
		args = append([]string{"--user"}, args...)
	} else if s.host.UID() != 0 { // a dry run, for which systemd would ask for a password
		return true
	}
	_, err := s.host.Run(context.Background(), "systemd-run", args...)
	return err == nil
}

func (s *systemd) Install(ctx context.Context, spec Spec) error {
	place, text := s.Unit(spec)
	before, _ := s.State(ctx) // if systemd does not answer, the install fails too
	first := !before.Installed
	err := replaceUnit(s.host, place, text, func() error {
		err := s.do(ctx, "daemon-reload", "enable "+Name, "restart "+Name)
		if err != nil && first {
			_ = s.do(ctx, "disable "+Name)
		}
		return err
	})
	if err != nil {
		_, _ = s.ctl(context.WithoutCancel(ctx), "daemon-reload")
		if before.Running {
			return startEarlier(ctx, spec, err, s.Start)
		}
		return err
	}
	if s.user { // enable lingering, or the service would only run while the user is logged in
		if _, err := s.host.Run(ctx, "loginctl", "enable-linger"); err != nil {
			return &Warning{"the service runs only while you are logged in (" + err.Error() + ")"}
		}
		return nil
	}
	if err := errors.Join(allowSleepActions(s.host, spec), holdNetwork(s.host)); err != nil {
		return &Warning{"this machine may go to sleep while tasks run, or before it has handed them over (" + err.Error() + ")"}
	}
	return nil
}

func (s *systemd) Uninstall(ctx context.Context) error {
	if !s.host.Exists(s.path()) {
		return nil
	}
	if err := s.do(ctx, "stop "+Name, "disable "+Name); err != nil {
		return err
	}
	if err := s.host.Remove(s.path()); err != nil {
		return err
	}
	if !s.user {
		if err := errors.Join(removeOwn(s.host, sleepRule), removeOwn(s.host, networkHook)); err != nil {
			return err
		}
	}
	return s.do(ctx, "daemon-reload")
}

func (s *systemd) Start(ctx context.Context) error { return s.do(ctx, "start "+Name) }

func (s *systemd) Stop(ctx context.Context) error { return s.do(ctx, "stop "+Name) }

// do runs systemctl commands until one fails.
func (s *systemd) do(ctx context.Context, commands ...string) error {
	for _, command := range commands {
		if _, err := s.ctl(ctx, strings.Fields(command)...); err != nil {
			return err
		}
	}
	return nil
}

func (s *systemd) State(ctx context.Context) (State, error) {
	st := State{Manager: "systemd", Unit: s.path(), OfUser: s.user}
	text, err := s.host.ReadFile(st.Unit)
	if err != nil {
		return st, nil
	}
	st.read(string(text))
	out, err := s.ctl(ctx, "show", Name, "--property=ActiveState,MainPID,UnitFileState")
	if err != nil {
		return st, err
	}
	for line := range strings.Lines(out) {
		switch name, value, _ := strings.Cut(strings.TrimSpace(line), "="); name {
		case "ActiveState":
			st.Running = value == "active" || value == "activating" || value == "reloading"
		case "MainPID":
			st.PID, _ = strconv.Atoi(value)
		case "UnitFileState":
			st.AtBoot = value == "enabled"
		}
	}
	return st, nil
}
