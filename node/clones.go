package node

import (
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"lanjobs/node/network"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// clones detects cloned machines and containers that run under this node's id. A clone would share this node's leases and vote. A copied
// data folder is detected earlier, by identity.Load.
type clones struct {
	self    *identity.Identity
	dataDir string
	net     *network.Network
	status  *status
	clock   task.Clock
}

// startCheckTimeout limits how long a starting node waits for answers from other members, because sleeping machines never respond.
const startCheckTimeout = time.Second

// refuse returns an error if another machine already runs under this node's id. Call it before Raft starts and the node
// registers, because registering would end that machine's leases. The other machine must prove that it has this node's key,
// because gossip may merely list this node's previous run.
func (c *clones) refuse(ctx context.Context) error {
	ctx, cancel := transport.WithTimeout(ctx, c.clock, startCheckTimeout)
	defer cancel()
	var asked errgroup.Group
	for _, id := range c.net.Others() {
		asked.Go(func() error {
			var reply transport.TwinReply
			if c.net.Caller.Call(ctx, id, transport.MethodTwin, &transport.TwinRequest{}, &reply) != nil {
				return nil
			}
			for _, addr := range reply.Addrs {
				if !c.net.IsOwn(addr) && c.runsAt(ctx, addr) {
					return c.problem(addr)
				}
			}
			return nil
		})
	}
	return asked.Wait()
}

// problem returns the error that stops this node because another machine already runs under the same node id.
func (c *clones) problem(addr string) *task.Problem {
	return task.NewProblem(task.ErrConflict,
		fmt.Sprintf("Another machine runs as this node %q already, at %s: one of the two data folders is a copy of the other. The node in %s started later, so it stays out of the cluster.", c.self.Name, addr, c.dataDir),
		"To make this a separate node: lanjobs join MACHINE --replace. If the other machine is the copy, run that command there, then restart this node.")
}

// runsAt reports whether the machine at an address proves that it has this node's key, and still takes part in the cluster.
func (c *clones) runsAt(ctx context.Context, addr string) bool {
	ctx, cancel := transport.WithTimeout(ctx, c.clock, startCheckTimeout)
	defer cancel()
	client := transport.NewClient(transport.ClientConfig{Dial: func(ctx context.Context, _ task.NodeID) (net.Conn, error) {
		return c.net.Dialer.DialAddr(ctx, addr, transport.ALPNRPC)
	}})
	defer client.Close()
	var reply transport.TwinReply
	err := client.Call(ctx, c.self.NodeID, transport.MethodTwin, &transport.TwinRequest{Addrs: c.net.OwnAddresses()}, &reply)
	return err == nil && reply.Same && !reply.Out
}

// answer helps the calling node to find out whether another machine uses its id.
func (c *clones) answer(_ context.Context, from task.NodeID, q *transport.TwinRequest) (*transport.TwinReply, error) {
	if from != c.self.NodeID {
		reply := &transport.TwinReply{}
		if c.net.Joined() && c.net.Gossip.Alive(from) {
			reply.Addrs = c.net.Book.Lookup(from)
		}
		return reply, nil
	}
	out := c.status.excluded()
	if !out {
		c.noteRefused(strings.Join(q.Addrs, ", "))
	}
	return &transport.TwinReply{Same: true, Out: out}, nil
}

// noteRefused makes `lanjobs status` say that a clone of this node tried to start and was refused.
func (c *clones) noteRefused(addr string) {
	c.status.note(aboutClone, fmt.Sprintf("A copy of this machine's data folder was started at %s and refused. To make it a separate node, run there: lanjobs join MACHINE --replace", addr))
}

// check detects a clone of this node that started while the network was split. Of the original and the clone, the one that started later
// stops.
func (c *clones) check(ctx context.Context) {
	clones := c.net.Gossip.Copies(c.self.NodeID)
	own := c.net.Gossip.Session()
	if len(clones) < 2 || c.status.excluded() {
		return
	}
	for _, other := range clones {
		switch {
		case other.Session == own || c.net.IsOwn(other.Addr):
		case own.Less(other.Session):
			c.noteRefused(other.Addr)
		case c.runsAt(ctx, other.Addr):
			c.status.exclude(c.problem(other.Addr))
			return
		}
	}
}
