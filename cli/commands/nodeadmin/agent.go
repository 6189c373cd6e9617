package nodeadmin

import (
	"context"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/localnode/host"
	"lanjobs/node/machine/local"
)

func Commands() []*command.Command {
	return []*command.Command{initCommand(), joinCommand(), leaveCommand(), serveCommand(), stopCommand(), restartCommand(), recoverCommand(), serviceGroup(), backupGroup()}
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

// poll calls done with a client for the local node until it reports true. After the timeout, it returns late.
func poll(ctx context.Context, c *command.Call, timeout time.Duration, late error, done func(*client.Client) (bool, error)) error {
	cl := c.Reach.Prober(c.Reach.DataDir())
	return client.Poll(ctx, c.Clock, host.StartPoll, timeout, late, func() (bool, error) { return done(cl) })
}
