package access

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/node/machine/local"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// useGrantingNode connects to the node for login --grant. That command needs sudo only to write into the guest's home folder. So if root
// runs no node and names no data folder, it uses the node of the user who has called sudo.
func useGrantingNode(ctx context.Context, c *command.Call, guest, role string) (*apitype.ClusterView, error) {
	v, err := c.UseLocalNode(ctx)
	rootHasNoNode := c.Machine.Root() && c.Reach.Folder == "" && errors.Is(err, transport.ErrNoNode)
	if !rootHasNoNode {
		return v, err
	}
	caller := c.Machine.Getenv("SUDO_USER")
	folders := runningFoldersOf(c, caller)
	if caller == "" || len(folders) == 0 {
		return nil, err
	}
	account, err := c.Host.Services.Account(caller)
	if err != nil {
		return nil, fmt.Errorf("cannot look up the user %q: %w", caller, err)
	}
	usual := local.DataDirIn(account.Home)
	if !slices.Contains(folders, usual) { // the announcement of a node can be forged, so root does not connect to a folder that it names
		again := paste.Command("sudo lanjobs login localhost --grant %s --role %s --data-dir %s", guest, role, folders[0])
		return nil, &exit.Error{
			Code:   exit.NotAllowed,
			Detail: fmt.Sprintf("the node of user %q does not keep its data in the default folder.", caller),
			Hint:   "To use that node: " + c.Machine.ForSudo(again),
			Cause:  transport.ErrNoNode,
		}
	}
	c.Reach.Folder = usual
	return c.UseLocalNode(ctx)
}

// runningFoldersOf returns the data folders of a user's running nodes.
func runningFoldersOf(c *command.Call, owner string) (folders []string) {
	for _, n := range c.Machine.Nodes() {
		if n.Owner == owner {
			folders = append(folders, n.DataDir)
		}
	}
	return folders
}
