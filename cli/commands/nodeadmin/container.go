package nodeadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/terminal/exit"
	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// This file serves a node that is process 1 of a container. Its end would also kill a command that is typed there.

// runFirstProcess runs the node in this process, and starts it again after each host.Pause.
func runFirstProcess(ctx context.Context, c *command.Call, cfg local.Config) error {
	pause := host.PauseIn(cfg.DataDir)
	for {
		if err := pause.Take(ctx, c.Clock); err != nil || ctx.Err() != nil {
			return err
		}
		if err := runNode(ctx, c, cfg); err != nil || !pause.IsRequested() {
			return err
		}
	}
}

// belongsToServe refuses settings that only the container's own command can change.
func belongsToServe(c *command.Call, flags []string) error {
	return &exit.Error{Code: exit.Conflict,
		Detail: fmt.Sprintf("the node is process 1 of a container, so %s cannot set %s. Nothing was changed.", c.Command.Name, flags[0]),
		Hint:   "Create the container again with the same volume, and add the setting to those in its command: " + paste.Command("lanjobs serve %s", flags)}
}

// containerNode is the running node that lanjobs join replaces within its process.
type containerNode struct {
	call   *command.Call
	status *apitype.ClusterView
	listen string // the --listen of the container's command, or ""
	pause  host.Pause
	resume func() // nil until the node was told to stop
}

// findContainerNode returns the local node if it is process 1 and join may replace it, or else nil. checkOldNode reports all errors.
func findContainerNode(ctx context.Context, c *command.Call) *containerNode {
	awaitFirstProcess(ctx, c)
	p, err := c.Reach.Prober(c.Reach.DataDir()).Try(ctx, apitype.GetProcess)
	if err != nil || !p.FirstProcess {
		return nil
	}
	v, err := c.UseLocalNode(ctx)
	if err != nil || mayReplace(c, v) != nil {
		return nil
	}
	return &containerNode{call: c, status: v, listen: FlagValue(p.Flags, "listen"), pause: host.PauseIn(c.Reach.DataDir())}
}

// awaitFirstProcess waits for the node if process 1 is lanjobs serve with this command's data folder. A pasted join may be faster than its start.
func awaitFirstProcess(ctx context.Context, c *command.Call) {
	line, _ := os.ReadFile("/proc/1/cmdline") // only Linux has it
	args := strings.Split(string(line), "\x00")
	isServe := len(args) > 1 && filepath.Base(args[0]) == "lanjobs" && args[1] == "serve"
	if !isServe || FlagValue(args, "data-dir") != FlagValue(os.Args, "data-dir") {
		return
	}
	_ = poll(ctx, c, restartTimeout, nil, func(cl *client.Client) (bool, error) { return cl.Status(ctx) != nil, nil }) // the next request reports an error
}

// join makes the node a member. Whatever happens, a node runs afterwards.
func (n *containerNode) join(ctx context.Context, cfg local.Config, token string) error {
	c := n.call
	if err := n.checkFlags(cfg); err != nil {
		return err
	}
	cfg.Listen = cmp.Or(n.listen, cfg.Listen)
	cfg.Rules.Labels = cfg.Labels // the node reads them from its folder
	if n.status.Name == "" {
		cfg.Name = cmp.Or(c.Flags.String("node-name"), n.status.SelfName)
	}
	sayWhoLeaves(ctx, c, n.status)
	warnRoot(c, cfg.Rules)
	peer, err := findPeer(ctx, c, cfg, token)
	if err != nil {
		return err
	}
	old := oldNodeOf(n.status, n.stop)
	old.KeepsData = n.status.Name == ""
	cluster, err := joinAsNew(ctx, c, cfg, peer, token, old)
	startErr := n.startAgain(ctx)
	if err := cmp.Or(err, startErr); err != nil {
		return err
	}
	if kept := append(forward(c, labelFlag), forward(c, ruleFlags...)...); len(kept) > 0 {
		c.Report.Note("lanjobs: note: a setting such as %s is saved, but the same flag in the container's command overrides it.", kept[0])
	}
	return reportJoined(ctx, c, cluster)
}

// checkFlags refuses the flags that could have no effect.
func (n *containerNode) checkFlags(cfg local.Config) error {
	c := n.call
	for _, name := range []string{"foreground", "install"} {
		if c.Flags.Bool(name) {
			return c.Usage("the node already runs as process 1 of a container. Leave out --%s.", name)
		}
	}
	fixed := forward(c, slotsFlag)
	if n.listen != "" && n.listen != cfg.Listen {
		fixed = append(fixed, forward(c, listenFlag)...)
	}
	if len(fixed) > 0 {
		return belongsToServe(c, fixed)
	}
	return nil
}

const containerLogHint = "The log of the container says why."

// stop returns when the node has closed its data folder. A node without a cluster keeps its data until the new cluster has admitted it.
func (n *containerNode) stop(ctx context.Context) error {
	c := n.call
	v, err := c.UseLocalNode(ctx)
	if err != nil {
		return err
	}
	if err := mayReplace(c, v); err != nil { // it may have got a job during the wait for an approval
		return err
	}
	n.resume, err = n.pause.Request()
	if err != nil {
		return err
	}
	asking := context.WithoutCancel(ctx) // only the answer tells whether the node stops
	if v.Name == "" {
		c.Report.Note("The local node restarts. If it is admitted, its data is moved aside.")
		err = askToStop(asking, c, apitype.StopBody{})
	} else {
		c.Report.Note("The local node restarts, and its data is moved aside.")
		err = askToLeave(asking, c, true)
	}
	if _, isRefusal := errors.AsType[*task.Problem](err); isRefusal {
		_ = n.pause.Clear() // a request that stays only turns the next stop into a restart
	}
	if err != nil {
		return err
	}
	late := &exit.Error{Code: exit.Unreachable, Detail: fmt.Sprintf("the local node has not stopped within %s.", leaveTimeout), Hint: containerLogHint}
	return client.Poll(ctx, c.Clock, host.StartPoll, leaveTimeout, late, func() (bool, error) { return !n.pause.IsRequested(), nil })
}

// startAgain ends the pause, if there is one, and waits for the node.
func (n *containerNode) startAgain(ctx context.Context) error {
	if n.resume == nil {
		return nil
	}
	n.resume()
	late := &exit.Error{Code: exit.Unreachable, Detail: fmt.Sprintf("the local node has not started within %s.", host.StartTimeout), Hint: containerLogHint}
	return poll(ctx, n.call, host.StartTimeout, late, func(cl *client.Client) (bool, error) {
		v := cl.Status(ctx)
		return v != nil && !v.Starting, nil
	})
}
