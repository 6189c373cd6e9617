package nodeadmin

import (
	"bytes"
	"cmp"
	"context"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/localnode/service"
	"lanjobs/cli/system"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/node/machine/doctor"
	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/firewall"
	"lanjobs/task/system/power"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

func runServiceInstall(ctx context.Context, c *command.Call) error {
	cfg, err := nodeConfig(c)
	if err != nil { // a service with a wrong flag would never start
		return err
	}
	user := c.Flags.Bool("user")
	m, err := c.Host.Services.Manager(user)
	if err != nil {
		return noManager(err)
	}
	who, err := serviceOwner(ctx, c, m, user)
	if err != nil {
		return err
	}
	spec, err := serviceSpec(c, user, who)
	if err != nil {
		return err
	}
	cfg.DataDir = spec.DataDir
	if err := cmp.Or(local.CheckFolder(cfg.DataDir), checkNodeName(c, cfg), checkTaskUsers(c, cfg, who)); err != nil {
		return err
	}
	spec.Wakes = serviceWakes(ctx, c, m, spec.DataDir)
	if c.Opt.DryRun {
		warnLocalSystem(c, spec)
		return dryInstall(ctx, c, m, spec)
	}
	if err := mayInstall(ctx, c, m, user, spec); err != nil {
		return err
	}
	if spec.Password, err = logOnAs(ctx, c, m, spec); err != nil {
		return err
	}
	if c.Machine.GOOS == "windows" && service.IsLocalSystem(spec.User) { // a folder that the service made would be closed to this user's normal terminal
		if err := identity.SecureFolder(spec.DataDir); err != nil {
			return err
		}
	}
	warnLocalSystem(c, spec)
	c.Reach.Folder = spec.DataDir
	before, _ := os.ReadFile(spec.Exe) // nil if no program is installed yet
	did, err := placeProgram(c.Host.Exe, spec.Exe)
	if err != nil {
		return err
	}
	c.Report.Detail("%s", did)
	spec.Undo = sync.OnceFunc(func() {
		if back := restoreProgram(spec.Exe, before); back != nil {
			c.Report.Note("lanjobs: %s could not be restored: %v", spec.Exe, back)
		}
	})
	ran := c.Reach.Prober(spec.DataDir).Status(ctx) != nil
	if err := moveToService(ctx, c, m, spec, who); err != nil {
		spec.Undo()
		if st, _ := m.State(ctx); ran && !st.Installed && c.Reach.Prober(spec.DataDir).Status(ctx) == nil {
			c.Report.Note("lanjobs: the node was stopped for the install. To start it again, type as its owner: %s", c.Reach.WithDataDir(paste.Command("lanjobs restart")))
		}
		return err
	}
	return reportInstalled(ctx, c, m, user, spec)
}

// moveToService stops the background node, if one runs, and installs the service in its place.
func moveToService(ctx context.Context, c *command.Call, m service.Manager, spec service.Spec, who *host.Account) error {
	flags, err := takeOver(ctx, c)
	if err != nil {
		return err
	}
	spec.Args = append(spec.Args, serviceFlags(c, flags)...)
	if err := ownLog(c.Machine.GOOS, spec, who); err != nil {
		return err
	}
	err = m.Install(ctx, spec)
	if w, ok := errors.AsType[*service.Warning](err); ok {
		c.Report.Note("lanjobs: %s.", w.Text)
		return nil
	}
	return err
}

func serviceOwner(ctx context.Context, c *command.Call, m service.Manager, user bool) (*host.Account, error) {
	as := c.Flags.String("as")
	switch {
	case as != "" && user:
		return nil, c.Usage("--as and --user cannot be used together: a --user service always runs as you.")
	case c.Machine.GOOS == "windows":
		return windowsAccount(ctx, c, m)
	case as != "" || user:
	default:
		as = cmp.Or(c.Machine.Getenv("SUDO_USER"), c.Machine.Getenv("DOAS_USER"))
	}
	who, err := c.Host.Services.Account(as)
	if err != nil {
		return nil, noSuchUser(as, err)
	}
	return who, nil
}

func noSuchUser(name string, err error) error {
	return &exit.Error{Code: exit.NotFound, Detail: fmt.Sprintf(`no user "%s" on this machine (%v).`, name, err)}
}

// serviceSpec returns the settings of the system service to install. The flags of the running node are added later. Network
// addresses are left out, because init and join have saved them in the data folder.
func serviceSpec(c *command.Call, user bool, who *host.Account) (service.Spec, error) {
	if err := checkGPUs(c); err != nil {
		return service.Spec{}, err
	}
	name := "lanjobs"
	if c.Machine.GOOS == "windows" {
		name += ".exe"
	}
	spec := service.Spec{Exe: filepath.Join(c.Host.Services.Programs(user, who.Home), name), Home: who.Home, Path: preflight.DefaultPath(c.Machine.GOOS)}
	spec.Exe = serviceProgram(c.Host.Exe, spec.Exe, user)
	switch self, err := c.Host.Services.Account(""); {
	case user:
	case c.Machine.GOOS == "windows":
		spec.User = who.Name
	default:
		spec.User = who.Name
		if err == nil && self.Name != who.Name && c.Reach.Folder == "" {
			spec.DataDir = local.DataDirIn(who.Home)
		}
	}
	var err error
	if spec.DataDir == "" {
		spec.DataDir, err = filepath.Abs(c.Reach.DataDir())
	}
	spec.LogFile = filepath.Join(spec.DataDir, host.LogName)
	spec.Args = []string{"serve", "--service", "--data-dir", spec.DataDir}
	if c.Opt.DryRun {
		spec.Args = append(spec.Args, serviceFlags(c, nil)...)
	}
	return spec, err
}

// checkNodeName refuses a --node-name that would have no effect, because only a new node takes one.
func checkNodeName(c *command.Call, cfg local.Config) error {
	if !c.Flags.IsSet("node-name") {
		return nil
	}
	self, err := identity.Read(cfg.DataDir)
	if err != nil || self.Name == cfg.Name { // mayInstall reports an identity that cannot be read
		return nil
	}
	return &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("the node in %s is named %s, and --node-name only names a new node.", cfg.DataDir, self.Name),
		Hint: "Leave --node-name out."}
}

// checkTaskUsers refuses a --run-as or --allow-user with which the service of an account could not start.
func checkTaskUsers(c *command.Call, cfg local.Config, who *host.Account) error {
	for _, name := range append([]string{cfg.Rules.User()}, cfg.Rules.AllowUsers...) {
		isOtherUser := name != "" && name != who.Name
		if !isOtherUser || c.Machine.GOOS == "windows" {
			continue
		}
		if _, err := c.Host.Services.Account(name); err != nil {
			return noSuchUser(name, err)
		}
		if who.Name != "root" {
			return &exit.Error{Code: exit.NotAllowed, Detail: fmt.Sprintf("only a node that runs as root can run tasks as %s, but the service would run as %s.", name, who.Name),
				Hint: "Install it with sudo, and add: --as root --data-dir /var/lib/lanjobs"}
		}
	}
	// CheckUsers judges this process, so it tells nothing about a service of another user.
	isLikeService := who.Name == "root" && c.Machine.Root()
	if isLikeService || c.Machine.GOOS == "windows" {
		return cfg.CheckUsers(cfg.Rules)
	}
	return nil
}

// serviceWakes reports whether the service needs the rights of --wake auto. Without that flag, it asks the running node, or else the
// installed service. It does not open the node's settings, because root must not trust a user's folder.
func serviceWakes(ctx context.Context, c *command.Call, m service.Manager, dataDir string) bool {
	if given := c.Flags.String("wake"); given != "" {
		return power.WakePolicy(given) == power.WakeAuto
	}
	if running, err := c.Reach.Prober(dataDir).Try(ctx, apitype.GetProcess); err == nil {
		return running.Wakes
	}
	st, _ := m.State(ctx) // mayInstall reports the error
	return st.Wakes
}

// serviceFlags returns the flags for the service's command line. Flags given to service install override those of the running node.
func serviceFlags(c *command.Call, running []string) []string {
	given := forward(c, serviceSettings()...)
	return slices.Concat(given, unchanged(running, given))
}

func dryInstall(ctx context.Context, c *command.Call, m service.Manager, spec service.Spec) error {
	place, text := m.Unit(spec)
	if err := m.Check(ctx); err != nil {
		c.Report.Note("lanjobs: %v; this is what would be installed on a machine with a service manager.", err)
	}
	c.Report.Note("The program would be copied to %s, and %s would be:", spec.Exe, place)
	return c.Screen.Show(screen.Answer{Value: map[string]string{"program": spec.Exe, "place": place, "unit": text}, Names: []string{place},
		Head: strings.Split(strings.TrimRight(text, "\n"), "\n")})
}

func mayInstall(ctx context.Context, c *command.Call, m service.Manager, user bool, spec service.Spec) error {
	if err := m.Check(ctx); err != nil {
		return noManager(err)
	}
	if err := needRoot(c, user); err != nil {
		return err
	}
	cfg := c.Host.Config()
	cfg.DataDir = spec.DataDir
	if err := local.CheckIdentity(cfg); err != nil { // do not replace the only program that can read the data
		return err
	}
	st, err := m.State(ctx)
	switch {
	case err != nil:
		return err
	case st.Installed && !st.Ours:
		return foreignUnit(st)
	case st.Installed && st.DataDir != "" && st.DataDir != spec.DataDir:
		return &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("the service is installed for another data folder, %s.", st.DataDir),
			Hint: "Remove it first: " + paste.Command("lanjobs service uninstall") + "   or install that one again: --data-dir " + st.DataDir}
	}
	if !st.Installed && runsAsService(ctx, c.Reach.Prober(spec.DataDir)) {
		hint := "Remove it first, as its user: " + paste.Command("lanjobs service uninstall --user")
		if user {
			hint = "Remove it first: " + paste.Command("sudo lanjobs service uninstall")
		}
		return &exit.Error{Code: exit.Conflict, Detail: "another service already runs the node in " + spec.DataDir + ".", Hint: hint}
	}
	if _, exists := client.NodeIn(spec.DataDir); !exists && c.Reach.Folder == "" {
		if nodes := c.Machine.Nodes(); len(nodes) > 0 { // another user may already run a node; do not add an empty one
			n, sudo := nodes[0], paste.Raw("sudo ")
			if c.Machine.GOOS == "windows" {
				sudo = ""
			}
			return &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("the node of this machine, %s, belongs to user %q, but the service would run as %s, who has no node.", client.NodeName(n), n.Owner, cmp.Or(spec.User, c.Machine.User)),
				Hint: "Make that node the service: " + paste.Command("%slanjobs service install --as %s --data-dir %s", sudo, n.Owner, n.DataDir)}
		}
	}
	if c.Machine.GOOS == "windows" || spec.User == "" {
		return nil
	}
	if _, err := os.Stat(spec.DataDir); err == nil && system.OwnerOf(spec.DataDir) != spec.User {
		return &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("%s belongs to %s, and the service would run as %s.", spec.DataDir, system.OwnerOf(spec.DataDir), spec.User),
			Hint: "Run the service as the folder's owner: --as " + system.OwnerOf(spec.DataDir)}
	}
	return nil
}

func reportInstalled(ctx context.Context, c *command.Call, m service.Manager, user bool, spec service.Spec) error {
	st, err := m.State(ctx)
	if err != nil {
		return err
	}
	ready, err := awaitServiceReady(ctx, c)
	if err != nil {
		return serviceNotAnswering(st, err)
	}
	if c.Machine.GOOS == "windows" {
		openFirewall(ctx, c, spec)
		noteRestriction(c, st)
	}
	if c.Machine.GOOS == "darwin" {
		c.Report.Note("lanjobs: macOS may keep the service from the local network. To check that: %s", paste.Command("lanjobs doctor"))
	}
	undo := paste.Command("lanjobs service uninstall")
	if !user && c.Machine.GOOS != "windows" {
		undo = paste.Command("sudo lanjobs service uninstall")
	}
	return doneService(ctx, c, m, `✓ the service is installed%s: %s runs %s as %s, starting it at boot and after a crash.
Data: %s   Undo: %s`, ready, st.Manager, spec.Exe, cmp.Or(spec.User, c.Machine.User, "this user"), spec.DataDir, undo)
}

// placeProgram copies this program to the path that the service uses, and says what it did. It does not overwrite other programs.
func placeProgram(from, to string) (did string, err error) {
	text, err := os.ReadFile(from)
	if err != nil {
		return "", err
	}
	old, err := os.ReadFile(to)
	switch {
	case err == nil && bytes.Equal(old, text):
		return "The program is in " + to + " already.", nil
	case err == nil && !isLanjobs(to):
		return "", otherProgram(to)
	case err == nil:
		did = "The program in " + to + " is replaced by this one."
	case errors.Is(err, fs.ErrNotExist):
		did = "The program is copied to " + to + "."
	default:
		return "", err
	}
	return did, writeProgram(to, text)
}

func otherProgram(path string) error {
	return &exit.Error{Code: exit.Conflict, Detail: path + " already exists and is another program.", Hint: "The file was not changed. Move it away, then try again."}
}

func writeProgram(to string, text []byte) error {
	fresh, err := stageProgram(to, text)
	if err != nil {
		return err
	}
	return commitProgram(fresh, to)
}

// stageProgram writes a program beside its final place, and returns the file's name. After a failure, no file is left.
func stageProgram(to string, text []byte) (fresh string, err error) {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return "", err
	}
	fresh = to + ".new"
	file, err := os.OpenFile(fresh, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o755)
	if err != nil {
		return "", err
	}
	_, err = file.Write(text)
	if err = cmp.Or(err, file.Sync(), file.Close(), os.Chmod(fresh, 0o755)); err != nil { // Chmod overrides the umask
		return "", errors.Join(err, fileop.Remove(fresh))
	}
	return fresh, nil
}

// commitProgram gives a staged program its final name. A running program cannot be overwritten, but every system allows renaming it.
func commitProgram(fresh, to string) error {
	aside := to + ".old"
	if err := fileop.TryRename(fresh, to); err == nil {
		return nil
	}
	_ = fileop.Remove(aside)
	if err := fileop.Rename(to, aside); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return fileop.Rename(fresh, to)
}

// restoreProgram undoes placeProgram. before is the old program, nil if there was none.
func restoreProgram(to string, before []byte) error {
	if before == nil {
		return fileop.Remove(to)
	}
	return writeProgram(to, before)
}

// isLanjobs reports whether a file is this program, in any version. It reads the file and does not run it.
func isLanjobs(file string) bool {
	info, err := buildinfo.ReadFile(file)
	return err == nil && (info.Main.Path == "lanjobs" || info.Path == "lanjobs")
}

// ownLog creates the log file of a macOS service for the service's user; otherwise root would own it. That user may control the
// data folder, so ownLog follows no symbolic link and changes the owner only of files that it creates.
func ownLog(goos string, spec service.Spec, who *host.Account) error {
	if goos != "darwin" || spec.User == "" {
		return nil
	}
	if _, err := os.Lstat(spec.DataDir); errors.Is(err, fs.ErrNotExist) {
		if err := errors.Join(os.MkdirAll(spec.DataDir, 0o700), os.Lchown(spec.DataDir, who.UID, who.GID)); err != nil {
			return err
		}
	}
	f, err := os.OpenFile(spec.LogFile, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Chown(who.UID, who.GID), f.Close())
}

func openFirewall(ctx context.Context, c *command.Call, spec service.Spec) {
	closeFirewall(ctx)
	port := c.Host.Port(ctx, spec.DataDir)
	for _, protocol := range []string{"TCP", "UDP"} {
		if _, err := (service.System{}).Run(ctx, "netsh", doctor.AllowPort(protocol, port)...); err != nil {
			c.Report.Note("lanjobs: the firewall was not opened for %s %s (%v).", protocol, port, err)
			return
		}
	}
	c.Report.Note("Opened TCP and UDP port %s for lanjobs in the Windows firewall.", port)
	if slices.ContainsFunc(firewall.Blocks(ctx), func(b firewall.Block) bool { return b.IsFor(spec.Exe) }) {
		c.Report.Warn("But another rule blocks this program on some networks. See: %s", c.Reach.WithDataDir(paste.Command("lanjobs doctor")))
	}
}

func closeFirewall(ctx context.Context) {
	_, _ = service.System{}.Run(ctx, "netsh", "advfirewall", "firewall", "delete", "rule", "name="+doctor.FirewallRule) // the rule may not exist
}

// takeOver stops the node that runs on a data folder, and returns its flags. It does nothing if no node runs, or if the service already
// runs it.
func takeOver(ctx context.Context, c *command.Call) (flags []string, err error) {
	c.API = c.Reach.Prober(c.Reach.DataDir())
	v, err := c.API.Try(ctx, apitype.GetProcess)
	switch {
	case errors.Is(err, transport.ErrNoNode):
		return nil, nil
	case err != nil:
		return nil, err
	case v.Service:
		return v.Flags, nil
	}
	c.Report.Detail("A node runs on %s. The service will continue with its data.", c.Reach.DataDir())
	return v.Flags, stopProcess(ctx, c, v, apitype.StopBody{})
}

// leaderTimeout is how long a node that has just started may take until it knows a leader.
const leaderTimeout = 15 * time.Second

// awaitServiceReady waits until the service's node responds, and then briefly for a leader. It returns the result as part of a sentence.
func awaitServiceReady(ctx context.Context, c *command.Call) (text string, err error) {
	err = poll(ctx, c, host.ServiceTimeout, fmt.Errorf("timed out after %s", host.ServiceTimeout), func(cl *client.Client) (bool, error) {
		return runsAsService(ctx, cl), nil
	})
	if err != nil {
		return "", err
	}
	led, err := awaitLeader(ctx, c)
	switch {
	case errors.Is(err, task.ErrConflict):
		return ", but runs no tasks, because the leader's version is too old (see " + paste.Command("lanjobs status") + ")", nil
	case err != nil || led:
		return " and is ready", err
	}
	return ", but knows no leader yet", nil
}

// awaitLeader waits briefly until the local node knows a leader, and reports whether it does. It returns an error if that leader is too old.
func awaitLeader(ctx context.Context, c *command.Call) (led bool, err error) {
	err = poll(ctx, c, leaderTimeout, nil, func(cl *client.Client) (bool, error) {
		_, err := cl.Try(ctx, apitype.CheckReady)
		led = err == nil
		if led {
			return true, nil
		}
		return false, waitsForNewerLeader(ctx, cl)
	})
	return led, err
}

// waitsForNewerLeader returns an error if the local node refuses its leader as too old. The status alone does not prove that, because it
// shows an upgraded leader with its old version for a moment.
func waitsForNewerLeader(ctx context.Context, cl *client.Client) error {
	v := cl.Status(ctx)
	if v == nil || v.OldLeaderProblem() == nil {
		return nil
	}
	_, err := cl.Try(ctx, apitype.ListNodes)
	p, ok := errors.AsType[*task.Problem](err)
	if !ok || !errors.Is(p, task.ErrConflict) {
		return nil
	}
	return task.NewProblem(task.ErrConflict, "the node has started, but runs no tasks: "+p.Detail, p.Hint)
}
