package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/host"
	"lanjobs/cli/reach"
	"lanjobs/transport"
)

func Commands() []*command.Command {
	return []*command.Command{initCommand(), joinCommand(), leaveCommand(), serveCommand(), stopCommand(), restartCommand(), recoverCommand(), serviceGroup(), backupGroup()}
}

func leaveCommand() *command.Command {
	return &command.Command{
		Name: "leave", Short: "remove this machine from its cluster; its data is moved aside",
		Long:  `The machine returns its work, hands over leadership and tells the other members. --force also works if the node here cannot start.`,
		Takes: command.TakesNode | command.TakesYes,
		Flags: []command.Flag{{Name: "force", Value: false, Usage: "leave even if other members do not answer or work is lost"}},
		Run: func(ctx context.Context, c *command.Call) error {
			cl, v, err := c.Reach.ConnectHere(ctx)
			if errors.Is(err, transport.ErrNoNode) && c.Flags.Bool("force") {
				return leaveStopped(ctx, c, err)
			}
			if err != nil {
				return err
			}
			question, end := fmt.Sprintf("Take %s out of %q?", v.SelfName, v.Name), fmt.Sprintf("%s has left %q", v.SelfName, v.Name)
			if v.Name == "" { // the node is in no cluster
				question = "The node here is in no cluster (this machine only). Stop it and move its data, jobs and schedules aside?"
				end = "The node here has stopped; its data was moved aside, in " + c.Reach.DataDir()
			}
			if err := c.Confirm(ctx, question); err != nil {
				return err
			}
			if err := leaveCluster(ctx, c, cl, c.Flags.Bool("force")); err != nil {
				return err
			}
			return c.Screen.Done(nil, nil, "%s", end)
		},
	}
}

func leaveStopped(ctx context.Context, c *command.Call, noNode error) error {
	cluster, exists := reach.NodeIn(c.Reach.DataDir())
	if !exists {
		return noNode
	}
	if err := c.Confirm(ctx, fmt.Sprintf("The node here does not run, so it cannot tell the other members. Move its data (%s, in %s) aside?", reach.ClusterName(cluster), c.Reach.DataDir())); err != nil {
		return err
	}
	cfg, err := c.Host.Config(host.ServeFlags{})
	if err != nil {
		return err
	}
	if err := c.Host.Nodes.SetAside(cfg); err != nil {
		return err
	}
	return c.Screen.Done(nil, nil, "The data of the node here was moved aside, in %s", c.Reach.DataDir())
}

// leavePatience is how long a node may take to give its work back and end.
const leavePatience = 2 * time.Minute

// leaveCluster makes the node here leave its cluster and waits until its data is moved aside.
func leaveCluster(ctx context.Context, c *command.Call, cl *reach.Client, force bool) error {
	body, err := json.Marshal(transport.LeaveBody{Force: force})
	if err != nil {
		return err
	}
	// The node answers after it has given its work back, but may exit before the answer is sent.
	err = cl.Write(ctx, reach.Request{Method: "POST", Path: "/v1/leave", Body: body, Limit: leavePatience}, nil)
	if err != nil && !errors.Is(err, reach.ErrBroken) && !errors.Is(err, transport.ErrNoNode) {
		return err
	}
	// The node first closes its socket and then puts its data aside. The next one needs the folder.
	late := &exit.Error{Code: exit.Unreachable, Detail: fmt.Sprintf("the node here has not ended within %s.", leavePatience), Hint: "Its log says what it waits for: " + host.LogName}
	return reach.Poll(ctx, c.Clock, 200*time.Millisecond, leavePatience, late, func() (bool, error) {
		err := cl.Try(ctx, reach.Request{Method: "GET", Path: "/healthz"}, nil)
		_, exists := reach.NodeIn(c.Reach.DataDir())
		return errors.Is(err, transport.ErrNoNode) && !exists, nil
	})
}
