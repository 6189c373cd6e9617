package agent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/host"
	"lanjobs/node/local"
	"lanjobs/task/apitype"
	"lanjobs/transport"
)

func Commands() []*command.Command {
	return []*command.Command{initCommand(), joinCommand(), leaveCommand(), serveCommand(), stopCommand(), restartCommand(), recoverCommand(), serviceGroup(), backupGroup()}
}

func leaveCommand() *command.Command {
	return &command.Command{
		Name: "leave", Short: "remove this machine from its cluster; its data is moved aside",
		Long: `The machine stops its tasks so that they can continue elsewhere, hands over leadership and tells the other members.
Its data stays in its data folder, which the command names. To remove everything: lanjobs help uninstall
--force also works if the local node cannot start.`,
		Takes: command.TakesNode | command.TakesYes,
		Flags: []command.Flag{{Name: "force", Value: false, Usage: "leave even if other members do not answer or work is lost"}},
		Run: func(ctx context.Context, c *command.Call) error {
			v, err := c.UseLocalNode(ctx)
			if errors.Is(err, transport.ErrNoNode) && c.Flags.Bool("force") {
				return leaveStopped(ctx, c, err)
			}
			if err != nil {
				return err
			}
			question, end := fmt.Sprintf("Remove machine %s from cluster %q?", v.SelfName, v.Name), fmt.Sprintf("%s has left %q", v.SelfName, v.Name)
			if v.Name == "" { // the node is in no cluster
				question = "The local node is in no cluster (this machine only). Stop it and move its data, jobs and schedules aside?"
				end = "The local node has stopped; its data was moved aside, in " + c.Reach.DataDir()
			}
			if v.Name != "" && v.Health != apitype.NoLeader {
				c.SayStrandedSchedules(ctx, v.Self, v.SelfName)
			}
			if err := c.Confirm(ctx, question); err != nil {
				return err
			}
			if err := leaveCluster(ctx, c, c.Flags.Bool("force")); err != nil {
				return err
			}
			return reportLeft(c, end)
		},
	}
}

// reportLeft prints the result of leave, and where the data of the machine is.
func reportLeft(c *command.Call, result string) error {
	if err := c.Screen.Done(nil, nil, "%s", result); err != nil {
		return err
	}
	c.Screen.Say("The data folder is %s. Nothing in it was deleted. To remove lanjobs: lanjobs help uninstall", c.Reach.DataDir())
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

// leaveCluster makes the local node leave its cluster and waits until its data is moved aside.
func leaveCluster(ctx context.Context, c *command.Call, force bool) error {
	// The node responds after it has stopped its tasks, but may exit before the response is sent.
	_, err := c.API.Write(ctx, apitype.LeaveCluster.With(apitype.LeaveBody{Force: force}), client.Limit(leaveTimeout))
	if err != nil && !errors.Is(err, client.ErrBroken) && !errors.Is(err, transport.ErrNoNode) {
		return err
	}
	// A leaving node closes its socket and then empties its data folder. Wait for both, because a new node needs the empty folder.
	late := &exit.Error{Code: exit.Unreachable, Detail: fmt.Sprintf("the local node has not stopped within %s.", leaveTimeout),
		Hint: "Its log says what it waits for: " + host.LogName}
	return poll(ctx, c, leaveTimeout, late, func(cl *client.Client) (bool, error) {
		_, err := cl.Try(ctx, apitype.CheckHealth)
		_, exists := client.NodeIn(c.Reach.DataDir())
		return errors.Is(err, transport.ErrNoNode) && !exists, nil
	})
}

// mayCreateNode refuses, before anything is stored, a folder with foreign files, and a node that this command could not start in the
// background.
func mayCreateNode(c *command.Call) error {
	if err := local.CheckFolder(c.Reach.DataDir()); err != nil {
		return err
	}
	if c.Flags.Bool("foreground") {
		return nil
	}
	return c.Host.MayCreate(c.Reach.DataDir())
}

// poll is client.Poll for the local node: it passes a client for that node to each call of done.
func poll(ctx context.Context, c *command.Call, timeout time.Duration, late error, done func(*client.Client) (bool, error)) error {
	cl := c.Reach.Prober(c.Reach.DataDir())
	return client.Poll(ctx, c.Clock, host.StartPoll, timeout, late, func() (bool, error) { return done(cl) })
}
