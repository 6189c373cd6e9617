package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// Systemd describes the systemd of a Linux machine, and how the node runs under it. It is the zero value without systemd.
type Systemd struct {
	Version int
	OfUser  bool // the node runs under the systemd of its user
	// PolkitRules means that polkit reads the rule that lanjobs service install writes. Versions before 106 do not.
	PolkitRules bool
	// CutsNetwork means that NetworkManager takes the network down before a sleep, without waiting for the node.
	CutsNetwork bool
}

// limitsSince is the first systemd version whose services can both enforce limits and restart while tasks run (DelegateSubgroup).
const limitsSince = 254

// networkHook is the script for NetworkManager, below /etc if lanjobs service install wrote it and below /usr/lib in a package.
const networkHook = "NetworkManager/dispatcher.d/pre-down.d/50-lanjobs"

func lookSystemd(ctx context.Context, h Host) (s Systemd) {
	version, err := h.Run(ctx, "systemctl", "--version")
	if err != nil {
		return s
	}
	_, _ = fmt.Sscanf(version, "systemd %d", &s.Version) // 0 stands for an unknown version
	groups, _ := h.ReadFile("/proc/self/cgroup")         // without the file there is no service of a user
	s.OfUser = strings.Contains(string(groups), "/user@")
	_, err = h.ReadFile("/etc/polkit-1/rules.d") // only the kind of the error matters
	s.PolkitRules = !errors.Is(err, fs.ErrNotExist)
	_, notInstalled := h.ReadFile("/etc/" + networkHook)
	_, notPackaged := h.ReadFile("/usr/lib/" + networkHook)
	if notInstalled != nil && notPackaged != nil {
		state, _ := h.Run(ctx, "systemctl", "is-active", "NetworkManager") // the output says the same as the exit code
		s.CutsNetwork = strings.TrimSpace(state) == "active"
	}
	return s
}

func service(f *Facts) apitype.Finding {
	switch {
	case f.Node.Service && f.Node.Member && f.Systemd.CutsNetwork:
		return warn("the node runs as a service, but NetworkManager cuts the network before a sleep, so the node cannot hand over its vote and its work",
			installSystemService(f))
	case f.Node.Service:
		return ok("the node runs as a service and starts with the machine")
	case f.Node.First:
		return ok("the node is the first process of its container")
	}
	install := firstInstall(f)
	fix := byOS(f.OS, install+"   or: "+paste.Command("lanjobs service install --user"), install, "As administrator: "+installAsUser(f))
	if f.OS == "windows" {
		return warn("started by hand: the node ends when its user signs out or Windows restarts, as it does after an update", fix)
	}
	return warn("started by hand: the node does not survive a restart of this machine", fix)
}

func limits(f *Facts) apitype.Finding {
	l := f.Node.Limits
	text := "resource limits of jobs are " + l.String()
	switch {
	case l.LacksMemory():
		return warn("resources.memory is not enforced ("+l.Detail+"). If the kernel's memory controller is off, as on Raspberry Pi OS, "+
			"add cgroup_enable=memory to the kernel's command line, and reboot", "")
	case l.Kind == task.LimitsUnknown:
		return unknown("it is not known yet whether the resource limits of jobs are enforced")
	case l.Kind == task.LimitsEnforced:
		return ok("resource limits of jobs are enforced (" + l.Detail + ")")
	case l.Kind == task.LimitsUnsupported || f.Systemd.Version == 0:
		return warn(text, "")
	case f.Systemd.Version < limitsSince:
		return warn(fmt.Sprintf("%s. They need systemd %d, and this machine has %d", text, limitsSince, f.Systemd.Version), "")
	}
	return warn(text, installService(f))
}

// Restart returns the command that restarts the node. lanjobs restart refuses that for a service.
func Restart(f *Facts) string {
	if f.Node != nil && f.Node.Service {
		return installService(f)
	}
	return paste.Command("lanjobs restart")
}

// changeSetting returns the command that restarts the node with a flag.
func changeSetting(f *Facts, flag string) string {
	pieces := paste.Split(Restart(f)) // on Windows, words come before the command
	pieces[len(pieces)-1].Text += " " + flag
	return strings.Join(task.Map(pieces, paste.Piece.String), "")
}

// installService returns the command that installs the node's service again, or a system service if it has none.
func installService(f *Facts) string {
	switch {
	case f.userService():
		return paste.Command("lanjobs service install --user")
	case f.OS == "windows":
		return "As administrator: " + paste.Command("lanjobs service install")
	}
	return installSystemService(f)
}

// firstInstall returns the command that installs the system service for a node without one. sudo does not search ~/.local.
func firstInstall(f *Facts) string {
	if strings.Contains(f.Program, "/.local/") {
		return installSystemService(f)
	}
	return paste.Command("sudo lanjobs service install")
}

// installSystemService returns the commands that make the node a system service of this version.
func installSystemService(f *Facts) string {
	program := "lanjobs"
	if !strings.HasPrefix(filepath.ToSlash(f.Program), "/usr/") { // sudo would find no program, or the one from before lanjobs upgrade
		program = f.Program
	}
	install := paste.Command("sudo %s service install", program)
	if f.userService() {
		return paste.Command("lanjobs service uninstall --user && lanjobs restart && %s", paste.Raw(install)) // the install takes the settings from a running node
	}
	return install
}

func (f *Facts) userService() bool { return f.Node.Service && f.Systemd.OfUser }
