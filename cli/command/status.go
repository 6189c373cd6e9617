package command

import (
	"context"
	"time"

	"lanjobs/cli/client"
	"lanjobs/task/format/apitype"
)

// recentStatus is the last answer that RecentStatus has got.
type recentStatus struct {
	view *apitype.ClusterView
	from *client.Client
	at   time.Duration
}

// RecentStatus returns the status for a command that decides by it what to store. It waits for a leader, because the copy of a node that
// has just started is old or empty. It repeats an answer of the last second, so that the steps that prepare a job share one request.
func (c *Call) RecentStatus(ctx context.Context) (*apitype.ClusterView, error) {
	if r := c.recent; r.view != nil && r.from == c.API && c.Clock.Awake()-r.at < time.Second {
		return r.view, nil
	}
	v, err := c.leaderStatus(ctx, c.API, c.Reach.Connect)
	c.recent = recentStatus{v, c.API, c.Clock.Awake()}
	return v, err
}

// StatusHere returns the cluster's status as its leader has it. It asks the local node, and never a login.
func (c *Call) StatusHere(ctx context.Context) (*apitype.ClusterView, error) {
	return c.leaderStatus(ctx, c.Reach.ClientHere(), c.Reach.ConnectHere)
}

func (c *Call) leaderStatus(ctx context.Context, cl *client.Client, ask func(context.Context, *client.Client) (*apitype.ClusterView, error)) (*apitype.ClusterView, error) {
	if c.noLeader != nil {
		return nil, c.noLeader
	}
	v, err := ask(ctx, cl)
	if err != nil || v.Broken {
		return v, err
	}
	if err := c.checkVersions(v); err != nil {
		return nil, err
	}
	fromLeader := v.Health != apitype.NoLeader && v.StaleSeconds == 0
	if len(v.Nodes) > 0 && (fromLeader || c.Opt.DryRun) {
		return v, nil
	}
	v, err = cl.Write(ctx, apitype.GetStatus.Set("consistency", "leader"))
	if err != nil {
		c.noLeader = err
		return nil, err
	}
	return v, nil
}
