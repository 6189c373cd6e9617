package nodeadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/localnode/service"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/node/machine/local"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/power"
	"lanjobs/task/text/paste"
	"lanjobs/transport/identity"
)

var installFlag = command.Flag{Name: "install", Value: false,
	Usage: "also install this program, and install the service or print the command for it; never uses sudo"}

// joinAndInstall is lanjobs join --install. The program gets its final name only after the cluster has admitted this machine, so a refusal
// leaves nothing behind.
func joinAndInstall(ctx context.Context, c *command.Call, cfg local.Config, token string) error {
	if c.Flags.Bool("foreground") {
		return c.Usage("--install and --foreground cannot be used together.")
	}
	target, err := installPath(c)
	if err != nil {
		return err
	}
	if isMemberFor(cfg.DataDir, token) && !replacesNode(c) {
		return finishInstall(ctx, c, target)
	}
	created := slices.Concat(missingFolders(cfg.DataDir), missingFolders(filepath.Dir(target)))
	defer func() {
		for _, folder := range created {
			_ = fileop.Remove(folder) // removes only empty folders
		}
	}()
	staged, err := stageOwnProgram(c, target)
	if err != nil {
		return err
	}
	defer fileop.Remove(staged)
	cluster, err := enterCluster(ctx, c, &cfg, token)
	if err != nil {
		return err
	}
	if err := useStaged(c, staged, target); err != nil {
		return &exit.Error{Code: exit.Bad, Cause: err, Detail: fmt.Sprintf("this machine has joined %q, but its program is not in place: %v.", cluster, err),
			Hint: "Fix that, and get a new one-line installer: " + paste.Command("lanjobs token create --install")}
	}
	if err := startQuietly(c, func() error { return startNode(ctx, c, cfg, func() error { return nil }) }); err != nil {
		return err
	}
	if err := reportJoined(ctx, c, cluster); err != nil {
		return err
	}
	return keepRunning(ctx, c)
}

// isMemberFor reports whether the node in a data folder has joined the cluster of a token.
func isMemberFor(dataDir, token string) bool {
	self, err := identity.Load(dataDir)
	return err == nil && self.Member() && self.Cluster.HasIssued(token)
}

// finishInstall does what is left on a machine that has joined already. It keeps an installed program, which lanjobs upgrade looks after.
func finishInstall(ctx context.Context, c *command.Call, target string) error {
	_, st, _ := installedService(ctx, c) // without a service manager there is no program of a service
	onPath, _ := exec.LookPath("lanjobs")
	known := []string{target, onPath}
	if st.DataDir == c.Reach.DataDir() {
		known = slices.Insert(known, 0, st.Exe)
	}
	if i := slices.IndexFunc(known, isLanjobs); i >= 0 {
		c.Host.Exe = known[i]
	} else if staged, err := stageOwnProgram(c, target); err != nil {
		return err
	} else if err := useStaged(c, staged, target); err != nil {
		return errors.Join(err, fileop.Remove(staged))
	}
	c.API = c.Reach.ClientHere()
	if err := startQuietly(c, func() error { return c.Host.ConnectOrStart(ctx, c.API, false) }); err != nil {
		return err
	}
	led, err := awaitLeader(ctx, c)
	if err != nil {
		return err
	}
	v, err := c.UseLocalNode(ctx)
	if err != nil {
		return err
	}
	if state := client.Self(v).State; !led || state == "" || state == apitype.NodeLeft {
		return &exit.Error{Code: exit.Conflict, Detail: fmt.Sprintf("this machine has joined %q before, but cannot reach it.", v.Name),
			Hint: "See why: " + paste.Command("lanjobs status") + "   If it was removed, join as a new member: add --replace"}
	}
	if err := c.Screen.Done(v, []string{v.Name}, "✓ this machine is a member of %q already, as %s. The token was not used, and no setting was changed.", v.Name, v.SelfName); err != nil {
		return err
	}
	return keepRunning(ctx, c)
}

// installPath returns where the program belongs. Only root uses a folder outside the user's own.
func installPath(c *command.Call) (string, error) {
	if c.Machine.GOOS == "windows" {
		if base := c.Machine.Getenv("LOCALAPPDATA"); base != "" {
			return filepath.Join(base, "Programs", "lanjobs", "lanjobs.exe"), nil
		}
		return "", errors.New("LOCALAPPDATA is not set, so there is no folder for this user's programs")
	}
	home, err := os.UserHomeDir()
	if err != nil && !c.Machine.Root() {
		return "", err
	}
	return filepath.Join(c.Host.Services.Programs(!c.Machine.Root(), home), "lanjobs"), nil
}

// missingFolders returns a folder and its parents as far as they do not exist, the deepest first.
func missingFolders(folder string) (missing []string) {
	for ; folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		if _, err := os.Lstat(folder); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		missing = append(missing, folder)
	}
	return missing
}

// stageOwnProgram copies this program beside target, and returns the name of the copy.
func stageOwnProgram(c *command.Call, target string) (string, error) {
	if _, err := os.Stat(target); err == nil && !isLanjobs(target) {
		return "", otherProgram(target)
	}
	text, err := os.ReadFile(c.Host.Exe)
	if err != nil {
		return "", err
	}
	staged, err := stageProgram(target, text)
	if err != nil {
		return "", &exit.Error{Code: exit.Bad, Cause: err, Detail: fmt.Sprintf("cannot copy the program: %v. Nothing was installed.", err), Hint: "Fix that, and run the command again."}
	}
	return staged, nil
}

// useStaged gives a staged program its final name. Nodes are started from there afterwards.
func useStaged(c *command.Call, staged, target string) error {
	replaces := isLanjobs(target)
	if err := commitProgram(staged, target); err != nil {
		return err
	}
	c.Host.Exe = target
	if replaces {
		c.Report.Note("✓ replaced %s by lanjobs %s", target, c.Host.Version)
	} else {
		c.Report.Note("✓ installed lanjobs %s as %s", c.Host.Version, target)
	}
	return nil
}

// startQuietly calls start without the advice to install a service, which keepRunning gives if it is still needed.
func startQuietly(c *command.Call, start func() error) error {
	quiet := *c.Screen
	quiet.Quiet = true
	c.Host.Report = report.New(&quiet)
	defer func() { c.Host.Report = c.Report }()
	return start()
}

// keepRunning installs the service if this user can, and otherwise prints the command for it.
func keepRunning(ctx context.Context, c *command.Call) error {
	defer explainPath(c)
	_, st, _ := installedService(ctx, c) // a missing service manager is found below
	if st.Running && st.AtBoot && st.DataDir == c.Reach.DataDir() && st.Exe == c.Host.Exe {
		return nil
	}
	if flags, possible := ownService(ctx, c, st); possible {
		args := append([]string{"service", "install"}, flags...)
		if c.Reach.Folder != "" {
			args = append(args, "--data-dir", c.Reach.DataDir())
		}
		install := exec.CommandContext(ctx, c.Host.Exe, args...)
		install.Stdout, install.Stderr = c.Screen.Stderr, c.Screen.Stderr
		if err := install.Run(); err != nil {
			return &exit.Error{Code: exit.Bad, Cause: err, Detail: "this machine has joined, but its service is not installed.",
				Hint: "Try again: " + paste.Command("%s %s", paste.Raw(typedProgram(c)), args)}
		}
		return nil
	}
	until := "this machine restarts"
	if c.Machine.GOOS == "windows" {
		until = "you sign out or Windows restarts"
	}
	c.Report.Warn("The node runs in the background until %s. To keep it, %s", until, serviceAdvice(ctx, c))
	if wakes(c) && c.Machine.GOOS != "windows" && hasManager(ctx, c, false) {
		c.Report.Warn("Without that service, lanjobs may be unable to set this machine's wake alarm, or to put it back to sleep.")
	}
	if c.Machine.GOOS == "darwin" {
		c.Report.Warn("Do that now: since macOS 15, the node can lose the local network when this Terminal or SSH session ends.")
	}
	return nil
}

// ownService returns the flags of the service that this user can install without a password. On a Mac, a user's own service may be denied the
// local network. On Windows, a service without a password would run jobs with all rights.
func ownService(ctx context.Context, c *command.Call, installed service.State) (flags []string, possible bool) {
	root := c.Machine.Root()
	otherKind := installed.Installed && installed.OfUser == root
	if c.Machine.GOOS == "windows" || otherKind || !hasManager(ctx, c, !root) {
		return nil, false
	}
	if root {
		return []string{"--as", "root"}, true // under sudo, the default is the user who called it, who has no node
	}
	if c.Machine.GOOS != "linux" || wakes(c) {
		return nil, false
	}
	// Without lingering, the service would end with this session, which a node in the background outlives.
	_, err := service.System{}.Run(ctx, "loginctl", "--no-ask-password", "enable-linger")
	return []string{"--user"}, err == nil
}

// wakes reports whether --wake auto was given. On Linux and macOS, only the system's service may set the alarm and put the machine to sleep.
func wakes(c *command.Call) bool { return power.WakePolicy(c.Flags.String("wake")) == power.WakeAuto }

func hasManager(ctx context.Context, c *command.Call, user bool) bool {
	m, err := c.Host.Services.Manager(user)
	return err == nil && m.Check(ctx) == nil
}

// serviceAdvice says what to type so that the node starts with the machine. It names the program by its path, because sudo and cron do not
// search the user's folders.
func serviceAdvice(ctx context.Context, c *command.Call) string {
	line := func(words string) string { return ":\n    " + c.Reach.WithDataDir(words) }
	switch program := typedProgram(c); {
	case c.Machine.GOOS == "windows":
		return `type in a PowerShell that was started with "Run as administrator"` + line(program+" service install --as "+paste.PowerShellString(cmp.Or(c.Machine.Getenv("USERNAME"), c.Machine.User)))
	case hasManager(ctx, c, false):
		return "type" + line("sudo "+program+" service install")
	default:
		return "add this line with " + paste.Command("crontab -e") + ", or let your init system run the command" + line("@reboot "+program+" restart")
	}
}

// typedProgram returns the installed program as a word for this system's shell.
func typedProgram(c *command.Call) string {
	if c.Machine.GOOS == "windows" {
		return "& " + paste.PowerShellString(c.Host.Exe)
	}
	return paste.Quote(c.Host.Exe)
}

// explainPath says so if typing lanjobs would not run the installed program. It changes no file of the user's shell.
func explainPath(c *command.Call) {
	folder := filepath.Dir(c.Host.Exe)
	found, err := exec.LookPath("lanjobs")
	switch {
	case err == nil && sameFile(found, c.Host.Exe):
	case err == nil:
		c.Report.Note("lanjobs: note: in this shell, lanjobs is %s. Remove it, or put %s first in PATH.", found, folder)
	case c.Machine.GOOS == "windows":
		c.Report.Note(`To type just lanjobs, add %s to Path in Settings > "Edit environment variables for your account".`, folder)
	default:
		c.Report.Note("%s is not in this shell's PATH. If a new login does not find lanjobs, add to your shell's profile:\n    %s", folder,
			paste.Command(`export PATH=%s:"$PATH"`, folder))
	}
}

func sameFile(a, b string) bool {
	first, err := os.Stat(a)
	second, missing := os.Stat(b)
	return err == nil && missing == nil && os.SameFile(first, second)
}
