package upgrade

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/node"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/spec/adopt"
	"lanjobs/task/system/async"
	"lanjobs/task/system/fileop"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// Command returns the command lanjobs upgrade.
func Command() *command.Command {
	return &command.Command{
		Name: "upgrade", Operands: "[FOLDER | FILE…]", Max: -1, Short: "upgrade lanjobs on all machines, one at a time",
		Long: `FOLDER is what make dist writes. A FILE is one of its archives, or a program. Without either, shows the progress of the upgrade.

The machines restart one at a time, the leader last, and their tasks keep running. A sleeping machine is upgraded when it wakes.
If the new program does not work on a machine, that machine rolls back, the upgrade stops, and the exit code is 1.
The command waits for the machines that are online. The upgrade continues if you interrupt the command. Only admins may upgrade.

More: lanjobs help upgrade`,
		Takes: command.TakesNode | command.TakesOutput | command.TakesDryRun | command.TakesWait,
		Flags: []command.Flag{
			{Name: "cancel", Value: false, Usage: "upgrade no more machines; one that is trying the new program rolls back"},
			{Name: "healthy-for", Value: time.Duration(0), Usage: "a machine must work for `TIME` with the new program before the next one begins (default 30s)"},
		},
		Run: run,
	}
}

func run(ctx context.Context, c *command.Call) error {
	healthyFor, cancels := c.Flags.Duration("healthy-for"), c.Flags.Bool("cancel")
	switch given := c.Flags.IsSet("healthy-for"); {
	case cancels && len(c.Args) > 0:
		return c.Usage("--cancel takes no folder or file.")
	case len(c.Args) == 0 && given:
		return c.Usage("FOLDER is missing, as in: %s", paste.Command("lanjobs upgrade dist/"))
	case given && (healthyFor < task.MinHealthyFor.Duration() || healthyFor > task.MaxHealthyFor.Duration()):
		return c.Usage("--healthy-for must be from 1s to 1h.")
	}
	cluster, err := c.Status(ctx)
	if err == nil && len(c.Args) > 0 { // only looking needs no leader
		cluster, err = c.RecentStatus(ctx)
	}
	if err != nil {
		return err
	}
	if p := cluster.VersionProblem(); p != nil {
		return p
	}
	var v *apitype.UpgradeView
	switch {
	case cancels:
		return cancel(ctx, c)
	case len(c.Args) > 0:
		v, err = start(ctx, c, cluster, healthyFor)
	default:
		v, err = c.API.Read(ctx, apitype.GetUpgrade)
	}
	waits := len(c.Args) > 0 || c.Opt.Wait
	if err == nil && !c.Opt.DryRun && waits {
		v, err = await(ctx, c, v)
	}
	if err != nil {
		return err
	}
	return show(c, v)
}

// start checks the programs, sends them and starts the upgrade. With --dry-run it returns the upgrade as it would begin.
func start(ctx context.Context, c *command.Call, cluster *apitype.ClusterView, healthyFor time.Duration) (*apitype.UpgradeView, error) {
	sources, err := findSources(task.Map(c.Args, c.Input.Path), task.Map(cluster.Nodes, func(n apitype.NodeView) string { return n.OS + "/" + n.Arch }))
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "lanjobs-upgrade-")
	if err != nil {
		return nil, err
	}
	defer fileop.RemoveAll(dir)
	r := &release{dir: dir, clock: c.Clock, body: apitype.UpgradeBody{HealthyForSeconds: healthyFor.Seconds()}}
	if err := r.addAll(ctx, c, sources); err != nil {
		return nil, err
	}
	upgrade := apitype.StartUpgrade.With(r.body)
	v, err := c.API.Write(ctx, upgrade.Set("dry_run", "1"))
	if err != nil {
		return nil, err
	}
	if err := nameOldSchedules(ctx, c, cluster); err != nil {
		return nil, err
	}
	if c.Opt.DryRun {
		return v, askMachines(ctx, c, v)
	}
	if err := r.send(ctx, c); err != nil {
		return nil, err
	}
	if len(cluster.Nodes) > 1 { // so that the others can go on while this machine sleeps; without a copy, the cluster keeps trying
		if _, err := c.API.Write(ctx, apitype.CopyFiles.With(apitype.FilesBody{Files: r.files()}), client.Limit(time.Hour)); err != nil {
			return nil, err
		}
	}
	return c.API.Write(ctx, upgrade)
}

// nameOldSchedules says which schedules the upgrade changes. It reads them itself, because the nodes may all be too old to know.
func nameOldSchedules(ctx context.Context, c *command.Call, cluster *apitype.ClusterView) error {
	if cluster.Level >= node.Level {
		return nil
	}
	schedules, err := client.Gather(ctx, c.API, apitype.ListSchedules)
	if err != nil {
		return err
	}
	var specs []*task.Spec
	for _, s := range schedules.Items {
		spec, err := c.API.Read(ctx, apitype.GetScheduleSpec.At(s.Name).Set("no_items", "1"))
		if err != nil {
			return err
		}
		specs = append(specs, spec)
	}
	if notice := adopt.Notice(specs, len(specs)); notice != "" {
		c.Report.Warn("%s", notice)
	}
	return nil
}

// pollEvery is how often the command asks how far the upgrade is.
const pollEvery = 500 * time.Millisecond

// await reports the progress of an upgrade until no machine that is online is left to do. It outlasts the restart of the node that it asks.
func await(ctx context.Context, c *command.Call, v *apitype.UpgradeView) (*apitype.UpgradeView, error) {
	wanted := v.Version
	silent := false
	stale := false
	c.API.Stale = func() { stale = true }
	for v.State == task.UpgradeRunning && v.Version == wanted {
		if !async.Sleep(ctx, c.Clock, pollEvery) {
			c.Report.Note("lanjobs: the upgrade goes on. See: %s   End it: %s", paste.Command("lanjobs upgrade"), paste.Command("lanjobs upgrade --cancel"))
			return nil, context.Cause(ctx)
		}
		next, err := c.API.Read(ctx, apitype.GetUpgrade, client.Timeout(restartTime))
		switch {
		case ctx.Err() != nil:
		case err != nil && !c.API.Retryable(err):
			return nil, err
		case err != nil:
			if !silent {
				c.Report.Note("lanjobs: %s Waiting.", exit.Sentence(task.Explain(err).Detail))
			}
			silent = true
		case stale: // a node that has just started may not have applied its log yet
			stale = false
		default:
			for _, line := range news(v, next) {
				c.Report.Note("%s", line)
			}
			v, silent = next, false
		}
	}
	switch {
	case v.Version == wanted:
		return v, nil
	case v.Version == "":
		return nil, &exit.Error{Code: exit.Bad, Detail: "the upgrade to " + wanted + " was cancelled.", Hint: "The version of each machine: " + paste.Command("lanjobs upgrade")}
	}
	return nil, &exit.Error{Code: exit.Bad, Detail: fmt.Sprintf("the upgrade to %s was replaced by one to %s, which %s started.", wanted, v.Version, v.By), Hint: "See: " + paste.Command("lanjobs upgrade")}
}

// restartTime is how long a node may be away before await says so.
const restartTime = 20 * time.Second

// news returns a line for each thing that has happened between two views of an upgrade.
func news(before, now *apitype.UpgradeView) (lines []string) {
	if now.Version != before.Version {
		return nil
	}
	changedTo := func(step task.UpgradeStep, format string) {
		for _, m := range now.Machines {
			same := func(o apitype.UpgradeMachineView) bool { return o.ID == m.ID && o.Step == step }
			if m.Step == step && !slices.ContainsFunc(before.Machines, same) {
				lines = append(lines, fmt.Sprintf(format, m.Name, now.Version))
			}
		}
	}
	changedTo(task.StepDone, "✓ %s is healthy with %s")
	changedTo(task.StepTrial, "  %s restarts with %s …")
	if hint := stepOf(now); now.State == task.UpgradeRunning && hint != "" && hint != stepOf(before) {
		lines = append(lines, "lanjobs: "+exit.Sentence(now.Sentence), exit.Indent+hint)
	}
	return lines
}

// stepOf returns the hint of an upgrade without what nameOldSchedules says.
func stepOf(v *apitype.UpgradeView) string {
	step, _, _ := strings.Cut(v.Hint, adopt.NoticeHead)
	return strings.TrimSpace(step)
}

func cancel(ctx context.Context, c *command.Call) (err error) {
	var v *apitype.UpgradeView
	did := "is cancelled"
	if c.Opt.DryRun {
		did = "would be cancelled"
		v, err = c.API.Read(ctx, apitype.GetUpgrade)
	} else {
		v, err = c.API.Write(ctx, apitype.CancelUpgrade)
	}
	if err != nil {
		return err
	}
	if v.State == task.UpgradeNone {
		return c.Screen.Done(v, nil, "No upgrade is under way.")
	}
	text := fmt.Sprintf("The upgrade to %s %s.", v.Version, did)
	text += screen.Optional(" Keeps the new version: %s.", roster.Names(namesAt(v, task.StepDone)))
	text += screen.Optional(" Goes back: %s.", strings.Join(namesAt(v, task.StepTrial), ", "))
	return c.Screen.Done(v, []string{v.Version}, "%s", text)
}

func namesAt(v *apitype.UpgradeView, step task.UpgradeStep) (names []string) {
	for _, m := range v.Machines {
		if m.Step == step {
			names = append(names, m.Name)
		}
	}
	return names
}

// show prints an upgrade, and returns the error for one that has stopped.
func show(c *command.Call, v *apitype.UpgradeView) error {
	a := screen.Answer{Value: v, Names: []string{cmp.Or(v.Version, string(v.State))}}
	a.Table = screen.NewTable("NODE", "SYSTEM", "VERSION", "")
	for _, m := range v.Machines {
		a.Table.Add(m.Name, m.System, m.Version, screen.InParens(m.Note))
	}
	switch {
	case c.Opt.DryRun && len(c.Args) > 0:
		a.Foot = []string{fmt.Sprintf("The programs are fine. %s would be upgraded to %s. Nothing was changed.",
			wording.Count(len(namesAt(v, task.StepDue))+len(namesAt(v, task.StepAway)), "machine"), v.Version)}
	case v.State == task.UpgradeStopped:
		return cmp.Or(c.Screen.Show(a), error(&exit.Error{Code: exit.Bad, Detail: exit.Sentence(v.Sentence), Hint: v.Hint}))
	case v.Sentence != "":
		a.Foot = []string{strings.TrimSpace(strings.ToUpper(v.Sentence[:1]) + v.Sentence[1:] + ". " + v.Hint)}
	}
	return c.Screen.Show(a)
}
