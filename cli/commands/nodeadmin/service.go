package nodeadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/localnode/service"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// serviceSettings returns the flags that service install passes on to lanjobs serve. They have no environment variables, because a service
// does not inherit any.
func serviceSettings() []command.Flag {
	label := labelFlag
	label.Usage = "give this machine the label `KEY=VALUE` (default: the labels of the running node)"
	flags := append([]command.Flag{nameFlag, label, slotsFlag, tempoFlag, listenFlag}, ruleFlags...)
	for i := range flags {
		flags[i].Env = ""
	}
	return flags
}

func serviceGroup() *command.Command {
	ofUser := command.Flag{Name: "user", Value: false, Usage: "use the current user's own service, which does not need root"}
	return &command.Command{Name: "service", Short: "run the node as a service, at boot", Commands: []*command.Command{
		{Name: "install", Short: "install a service that starts the node at boot and after a crash", Takes: command.TakesDataDir | command.TakesDryRun | command.TakesOutput, Run: runServiceInstall,
			Long: `Copies this program to a permanent place and installs it as a systemd, launchd or Windows service. The service runs as the user
who called sudo, with the same data folder. A node that runs in the background is stopped first. Run the command again to
install a new version. --dry-run prints what would be installed. Undo: lanjobs service uninstall
On Windows a new service runs as LocalSystem, with all rights, unless --as names a user; an installed one keeps its account.`,
			Flags: append([]command.Flag{ofUser,
				{Name: "as", Usage: "run as `USER` (default: the user who called sudo; Windows asks for the password)"},
			}, serviceSettings()...)},
		{Name: "uninstall", Short: "stop and remove the service; data and program stay", Takes: command.TakesOutput, Run: runServiceUninstall, Flags: []command.Flag{ofUser}},
		{Name: "start", Short: "start the installed service", Takes: command.TakesOutput, Run: runServiceStart, Flags: []command.Flag{ofUser}},
		{Name: "stop", Short: "stop the service until the machine starts again", Takes: command.TakesOutput, Run: runServiceStop, Flags: []command.Flag{ofUser},
			Long: `The node hands its vote and its tasks to other machines, as with lanjobs stop. If none can take them, the command says so
first, and then stops the service anyway.`},
		{Name: "status", Short: "show whether the service is installed and runs; exit 3 if not", Takes: command.TakesOutput, Run: runServiceStatus, Flags: []command.Flag{ofUser}},
	}}
}

// installedService returns the system-wide service. It returns the user's own service with --user, or if only that one is installed.
func installedService(ctx context.Context, c *command.Call) (service.Manager, service.State, error) {
	user := c.Flags.Bool("user")
	m, err := c.Host.Services.Manager(user)
	if err != nil {
		return nil, service.State{}, noManager(err)
	}
	st, err := m.State(ctx)
	if err != nil || st.Installed || user {
		return m, st, err
	}
	if own, err := c.Host.Services.Manager(true); err == nil {
		if mine, err := own.State(ctx); err == nil && mine.Installed {
			return own, mine, nil
		}
	}
	return m, st, nil
}

func noManager(err error) error {
	return &exit.Error{Code: exit.NotFound, Detail: err.Error() + ".",
		Hint: "Make your init system run: " + paste.Command("lanjobs serve") + "   Until the next reboot, " + paste.Command("lanjobs submit") + ", init and join also start a node in the background"}
}

func needRoot(c *command.Call, user bool) error {
	if user || c.Machine.Root() {
		return nil
	}
	e := &exit.Error{Code: exit.NotAllowed, Detail: "only root may install a service for the whole machine."}
	e.Hint = paste.Line("sudo "+c.Path) + "   or for you alone, without root: " + paste.Line(c.Path+" --user")
	if c.Machine.GOOS == "windows" {
		e.Detail, e.Hint = "only an administrator may manage services.", "Open a terminal with “Run as administrator”, then: "+c.Path
	}
	return e
}

// changeableService returns the installed service if this user may change it.
func changeableService(ctx context.Context, c *command.Call) (service.Manager, service.State, error) {
	m, st, err := installedService(ctx, c)
	if err != nil {
		return m, st, err
	}
	if !st.Installed {
		return m, st, &exit.Error{Code: exit.NoNode, Detail: "the service is not installed.",
			Hint: howToInstall(st, c.Machine.User)}
	}
	return m, st, needRoot(c, st.OfUser)
}

func howToInstall(st service.State, user string) string {
	if st.Manager == "windows" {
		return "As administrator: " + paste.Command("lanjobs service install --as %s", cmp.Or(user, "USER"))
	}
	return paste.Command("sudo lanjobs service install") + "   or for you alone: " + paste.Command("lanjobs service install --user")
}

func runServiceStart(ctx context.Context, c *command.Call) error {
	m, st, err := changeableService(ctx, c)
	if err != nil {
		return err
	}
	st.DataDir = cmp.Or(st.DataDir, c.Reach.DataDir()) // the data folder is unknown if lanjobs did not write the unit
	c.Reach.Folder = st.DataDir
	if !st.Running {
		if _, err := takeOver(ctx, c); err != nil {
			return err
		}
	}
	if err := m.Start(ctx); err != nil {
		return err
	}
	ready, err := awaitServiceReady(ctx, c)
	if err != nil {
		return serviceNotAnswering(st, err)
	}
	return doneService(ctx, c, m, "the service runs%s.", ready)
}

func runServiceStop(ctx context.Context, c *command.Call) error {
	m, st, err := changeableService(ctx, c)
	if err != nil {
		return err
	}
	dismissService(ctx, c, st)
	if err := m.Stop(ctx); err != nil {
		return err
	}
	return doneService(ctx, c, m, "the service is stopped. It starts again at the next boot, or with: %s", paste.Command("lanjobs service start"))
}

// dismissService tells the node of a service that it will stay off. launchd and Windows stop a service in the same way for a restart.
// The caller must then stop the service, which also ends a node that does not answer.
func dismissService(ctx context.Context, c *command.Call, st service.State) {
	if !st.Running {
		return
	}
	c.API = c.Reach.Prober(cmp.Or(st.DataDir, c.Reach.DataDir()))
	answers := runsAsService(ctx, c.API)
	if answers {
		handOver(ctx, c)
	}
	c.Report.Note("Stopping the service and handing over its work …")
	if answers && !calledByTask(c) {
		_ = askToStop(ctx, c, apitype.StopBody{StaysOff: true})
	}
}

func runServiceUninstall(ctx context.Context, c *command.Call) error {
	m, st, err := installedService(ctx, c)
	switch {
	case err != nil:
		return err
	case !st.Installed:
		return c.Screen.Done(st, nil, "the service is not installed: there is nothing to undo.")
	case !st.Ours:
		return foreignUnit(st)
	}
	if err := needRoot(c, st.OfUser); err != nil {
		return err
	}
	dismissService(ctx, c, st)
	if err := m.Uninstall(ctx); err != nil {
		return err
	}
	if c.Machine.GOOS == "windows" {
		closeFirewall(ctx)
	}
	return doneService(ctx, c, m, "the service is removed. The data stays in %s, the program in %s. To start the node by hand: %s",
		st.DataDir, st.Exe, paste.Command("lanjobs restart"))
}

func foreignUnit(st service.State) error {
	return &exit.Error{Code: exit.Conflict, Detail: st.Unit + " was not written by lanjobs service install.",
		Hint: "The file was not changed. Rename or remove it first."}
}

func runServiceStatus(ctx context.Context, c *command.Call) error {
	_, st, err := installedService(ctx, c)
	if err != nil {
		return err
	}
	a := serviceAnswer(serviceView(ctx, c, st), c.Machine.User)
	a.Foot = task.Map(a.Foot, c.Machine.ForSudo)
	if err := c.Screen.Show(a); err != nil || st.Running {
		return err
	}
	return exit.Silently(exit.NoNode)
}

// doneService prints a message about a change to the service. With -o json or yaml it prints the new state instead.
func doneService(ctx context.Context, c *command.Call, m service.Manager, format string, args ...any) error {
	st, err := m.State(ctx)
	if err != nil {
		return err
	}
	return c.Screen.Done(serviceView(ctx, c, st), []string{service.Name}, format, args...)
}

// ServiceView is the output of service status: what the service manager says, and what the node says if it answers.
type ServiceView struct {
	service.State
	Node *apitype.ProcessView `json:"node,omitempty"`
	Name string               `json:"node_name,omitempty"`
}

func serviceView(ctx context.Context, c *command.Call, st service.State) *ServiceView {
	v := &ServiceView{State: st}
	if st.DataDir == "" {
		return v
	}
	cl := c.Reach.Prober(st.DataDir)
	if p, err := cl.Try(ctx, apitype.GetProcess); err == nil {
		v.Node = p
	}
	if status := cl.Status(ctx); status != nil {
		v.Name = status.SelfName
	}
	return v
}

func serviceAnswer(v *ServiceView, user string) screen.Answer {
	words := "not installed"
	switch {
	case v.Installed && v.Running:
		words = "installed, running"
	case v.Installed:
		words = "installed, not running"
	}
	a := screen.Answer{Value: v, Names: []string{service.Name}, Head: []string{fmt.Sprintf("%s (%s)   %s", service.Name, v.Manager, words)}}
	if !v.Installed {
		a.Foot = []string{howToInstall(v.State, user)}
		return a
	}
	a.Fact("unit", v.Unit)
	a.Fact("program", v.Exe)
	a.Fact("user", v.User)
	a.Fact("data", v.DataDir)
	if v.Node != nil {
		a.Fact("node", fmt.Sprintf("%s, lanjobs %s, process %d", v.Name, v.Node.Version, v.Node.PID))
		if !v.Node.Service {
			a.Foot = append(a.Foot, "The running node was started by hand. To run it as the service: "+paste.Command("lanjobs service start"))
		}
	}
	if !v.AtBoot {
		a.Foot = append(a.Foot, "The node does not start at boot. To change that: "+paste.Command("lanjobs service install"))
	}
	if !v.Ours {
		a.Foot = append(a.Foot, "This service was not installed by lanjobs.")
	}
	return a
}

// serviceNotAnswering returns the error for a service whose node does not answer. It says where the log is.
func serviceNotAnswering(st service.State, err error) error {
	if _, ok := errors.AsType[*exit.Error](err); ok {
		return err
	}
	hint := "Its log: " + filepath.Join(st.DataDir, host.LogName)
	if st.Manager == "systemd" {
		hint = "Its log: " + paste.Command("journalctl -n 30 -u lanjobs")
		if st.OfUser {
			hint = "Its log: " + paste.Command("journalctl --user -n 30 -u lanjobs")
		}
	}
	return &exit.Error{Code: exit.Bad, Detail: fmt.Sprintf("the service was started, but its node does not answer (%v).", err), Hint: hint, Cause: err}
}

// runsAsService reports whether a node answers, and says that a service manager runs it.
func runsAsService(ctx context.Context, cl *client.Client) bool {
	p, err := cl.Try(ctx, apitype.GetProcess)
	return err == nil && p.Service
}
