package nodeadmin

import (
	"context"
	"errors"
	"fmt"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/localnode/host"
	"lanjobs/cli/terminal/exit"
	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

func leaveCommand() *command.Command {
	return &command.Command{
		Name: "leave", Short: "remove this machine from its cluster; its data is moved aside",
		Long: `The machine stops its tasks so that they can continue elsewhere, hands over leadership and tells the other members.
It refuses if no other machine has a schedule, an unfinished job or a result that nobody has fetched, and names them.
With --force, the command goes on, also if the local node cannot start.
To rename a machine, let it leave, and then join again under the new name:
  lanjobs join PEER --node-name NAME
The machine's data stays in its data folder, which the command names. To remove everything: lanjobs help uninstall`,
		Takes: command.TakesNode | command.TakesYes,
		Flags: []command.Flag{{Name: "force", Value: false, Usage: "leave even if other members do not answer or work is lost"}},
		Run:   runLeave,
	}
}

func runLeave(ctx context.Context, c *command.Call) error {
	v, err := c.UseLocalNode(ctx)
	if errors.Is(err, transport.ErrNoNode) && c.Flags.Bool("force") {
		return leaveStopped(ctx, c, err)
	}
	if err != nil {
		return err
	}
	if !c.Flags.Bool("force") {
		if err := checkLeave(ctx, c); err != nil {
			return err
		}
	}
	question, end := fmt.Sprintf("Remove machine %s from cluster %q?", v.SelfName, v.Name), fmt.Sprintf("%s has left %q", v.SelfName, v.Name)
	switch origin := originOf(ctx, c, v); {
	case v.Name == "": // the node is in no cluster
		question = "The local node is in no cluster (this machine only). Stop it and move its data, jobs and schedules aside?"
		end = "The local node has stopped; its data was moved aside, in " + c.Reach.DataDir()
	case origin == apitype.OriginCopied:
		sayOriginalStays(c, v)
		question = "Stop this copy and move its data aside?"
		end = fmt.Sprintf("The copy of %s has stopped; %[1]s is still a member of %q", v.SelfName, v.Name)
	default:
		sayWhatGoes(ctx, c, v, origin)
	}
	if err := c.Confirm(ctx, question); err != nil {
		return err
	}
	if err := leaveCluster(ctx, c, c.Flags.Bool("force")); err != nil {
		return err
	}
	return reportLeft(c, end)
}

// checkLeave returns an error if the running node has an only copy.
func checkLeave(ctx context.Context, c *command.Call) error {
	_, err := c.API.Write(ctx, apitype.LeaveCluster.With(apitype.LeaveBody{DryRun: true}), client.Limit(leaveTimeout))
	if errors.Is(err, task.ErrConflict) || errors.Is(err, task.ErrNoLeader) || ctx.Err() != nil {
		return err
	}
	return nil // a sick node must be able to leave
}

// originOf returns how the local member has come to this machine. It is "" if the member has always run here, or does not say.
func originOf(ctx context.Context, c *command.Call, v *apitype.ClusterView) apitype.Origin {
	if v.Name == "" {
		return ""
	}
	p, err := c.API.Try(ctx, apitype.GetProcess)
	if err != nil {
		return ""
	}
	return p.Origin
}

// sayWhoLeaves tells the user what replacing the running node does to its cluster.
func sayWhoLeaves(ctx context.Context, c *command.Call, v *apitype.ClusterView) {
	switch origin := originOf(ctx, c, v); {
	case v.Name == "":
	case origin == apitype.OriginCopied:
		sayOriginalStays(c, v)
	default:
		c.Report.Note("lanjobs: this machine is the member %s of %q, which leaves that cluster if the join is accepted.", v.SelfName, v.Name)
		sayWhatGoes(ctx, c, v, origin)
	}
}

func sayOriginalStays(c *command.Call, v *apitype.ClusterView) {
	c.Report.Note("lanjobs: this machine has a copy of the data folder of %s, so %[1]s stays a member of %q.", v.SelfName, v.Name)
}

// sayWhatGoes names the schedules that stop when this member leaves. On new hardware it also says how to spare an original that is off.
func sayWhatGoes(ctx context.Context, c *command.Call, v *apitype.ClusterView, origin apitype.Origin) {
	if v.Health != apitype.NoLeader {
		c.SayStrandedSchedules(ctx, v.Self, v.SelfName)
	}
	if origin == apitype.OriginMoved {
		c.Report.Note("lanjobs: %s first ran on other hardware. If this disk is a copy, that machine is removed too, and must join again.", v.SelfName)
		c.Report.Note("%sA copy whose node is stopped removes nobody. To stop it: %s", exit.Indent, paste.Line(c.Reach.WithDataDir("lanjobs stop")))
	}
}

// reportLeft prints the result of leave, and where the data of the machine is.
func reportLeft(c *command.Call, result string) error {
	if err := c.Screen.Done(nil, nil, "%s", result); err != nil {
		return err
	}
	c.Report.Note("The data folder is %s. Nothing in it was deleted. To remove lanjobs: %s", c.Reach.DataDir(), paste.Command("lanjobs help uninstall"))
	return nil
}

func leaveStopped(ctx context.Context, c *command.Call, noNode error) error {
	cluster, exists := client.NodeIn(c.Reach.DataDir())
	if !exists {
		return noNode
	}
	if err := local.CheckFolder(c.Reach.DataDir()); err != nil {
		return err
	}
	if err := c.Confirm(ctx, fmt.Sprintf("The local node does not run, so it cannot tell the other members. Move its data (%s, in %s) aside?", client.ClusterName(cluster), c.Reach.DataDir())); err != nil {
		return err
	}
	if err := c.Host.Nodes.SetAside(c.Host.Config()); err != nil {
		return err
	}
	return reportLeft(c, "The data of the local node was moved aside, in "+c.Reach.DataDir())
}

// leaveTimeout is how long a leaving node may take to stop its tasks and exit.
const leaveTimeout = 2 * time.Minute

// leaveCluster makes the local node leave its cluster, and waits until another node can start in its data folder.
func leaveCluster(ctx context.Context, c *command.Call, force bool) error {
	hasEnded := watchEnd(ctx, c)
	if err := askToLeave(ctx, c, force); err != nil {
		return err
	}
	late := &exit.Error{Code: exit.Unreachable, Detail: fmt.Sprintf("the local node has not stopped within %s.", leaveTimeout),
		Hint: "Its log says what it waits for: " + host.LogName}
	err := poll(ctx, c, leaveTimeout, late, func(cl *client.Client) (bool, error) {
		_, err := cl.Try(ctx, apitype.CheckHealth)
		_, exists := client.NodeIn(c.Reach.DataDir())
		return errors.Is(err, transport.ErrNoNode) && !exists, nil
	})
	if err != nil {
		return err
	}
	// The node unlocks its folder before it moves the files, and moves its identity first. Only its end shows that it has moved them all.
	if hasEnded == nil {
		c.Report.Note("lanjobs: the node may still be moving its files, because this command cannot wait for its process from here.")
		return nil
	}
	return client.Poll(ctx, c.Clock, host.StartPoll, leaveTimeout, late, func() (bool, error) { return hasEnded(), nil })
}

// askToLeave tells the local node to leave. The node responds after it has stopped its tasks, but may exit before the response is sent.
func askToLeave(ctx context.Context, c *command.Call, force bool) error {
	_, err := c.API.Write(ctx, apitype.LeaveCluster.With(apitype.LeaveBody{Force: force}), client.Limit(leaveTimeout))
	if errors.Is(err, client.ErrBroken) || errors.Is(err, transport.ErrNoNode) {
		return nil
	}
	return err
}

// watchEnd returns a function that reports whether the running node has ended, or nil if that cannot be seen. A service has ended when its
// manager says so, which until then would ignore a request to start it.
func watchEnd(ctx context.Context, c *command.Call) (hasEnded func() bool) {
	p, _ := c.API.Read(ctx, apitype.GetProcess) // empty after an error, which must not keep a sick node from leaving
	processHasEnded := c.Host.Watch(ctx, transport.SocketPath(c.Reach.DataDir()), p.PID)
	if !p.Service {
		return processHasEnded
	}
	manager, before, err := installedService(ctx, c)
	runsThisNode := err == nil && before.Running && before.DataDir == p.DataDir
	if !runsThisNode {
		return processHasEnded
	}
	return func() bool {
		if processHasEnded != nil && !processHasEnded() {
			return false
		}
		now, err := manager.State(ctx)
		wasRestarted := now.PID != 0 && now.PID != before.PID
		return err == nil && (!now.Running || wasRestarted)
	}
}
