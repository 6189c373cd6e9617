package node

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"lanjobs/node/network"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// copies looks for other machines that run as this node. Both would hold its leases and vote. identity.Load already detects a copied data
// folder. This type detects cloned machines and containers.
type copies struct {
	self    *identity.Identity
	dataDir string
	net     *network.Network
	status  *status
	clock   task.Clock
}

// copyTimeout limits the search for clones before a start, because sleeping machines do not answer.
const copyTimeout = time.Second

// refuse returns an error if another machine runs as this node. It is called before Raft starts and before the node registers, which would
// free the leases of the other one. Only a machine that proves to have this node's key counts: gossip may still list this node's previous
// run.
func (c *copies) refuse(ctx context.Context) error {
	if !c.net.Joined() {
		return nil
	}
	ctx, cancel := transport.WithTimeout(ctx, c.clock, copyTimeout)
	defer cancel()
	var (
		asked sync.WaitGroup
		mu    sync.Mutex
		found string
	)
	for _, id := range c.net.Book.IDs() {
		if id == c.self.NodeID {
			continue
		}
		asked.Go(func() {
			var reply transport.TwinReply
			if c.net.Caller.Call(ctx, id, transport.MethodTwin, &transport.TwinRequest{}, &reply) != nil {
				return
			}
			for _, addr := range reply.Addrs {
				if c.net.IsOwn(addr) {
					continue
				}
				if twin, ok := c.ask(ctx, addr); ok && !twin.Out {
					mu.Lock()
					found = addr
					mu.Unlock()
				}
			}
		})
	}
	asked.Wait()
	if found == "" {
		return nil
	}
	return c.problem(found)
}

// problem returns the error for the clone that started later.
func (c *copies) problem(addr string) *task.Problem {
	return task.NewProblem(task.ErrConflict,
		fmt.Sprintf("Another machine runs as this node %q already, at %s: one of the two data folders is a copy of the other. This one, %s, came later and takes no part.", c.self.Name, addr, c.dataDir),
		"To make this a separate node: lanjobs join MACHINE --replace. If the other one is the copy, do that there, then start this one again.")
}

// ask calls the machine at an address, and reports whether it proves to be this node.
func (c *copies) ask(ctx context.Context, addr string) (transport.TwinReply, bool) {
	client := transport.NewClient(transport.ClientConfig{Dial: func(ctx context.Context, _ task.NodeID) (net.Conn, error) {
		return c.net.Dialer.DialAddr(ctx, addr, transport.ALPNRPC)
	}})
	defer client.Close()
	var reply transport.TwinReply
	err := client.Call(ctx, c.self.NodeID, transport.MethodTwin, &transport.TwinRequest{Addrs: c.net.OwnAddresses()}, &reply)
	return reply, err == nil && reply.Same
}

// answer answers MethodTwin.
func (c *copies) answer(_ context.Context, from task.NodeID, q *transport.TwinRequest) (*transport.TwinReply, error) {
	if from != c.self.NodeID {
		reply := &transport.TwinReply{}
		if c.net.Joined() && c.net.Gossip.Alive(from) {
			reply.Addrs = c.net.Book.Lookup(from)
		}
		return reply, nil
	}
	out := c.status.isOut()
	if !out {
		c.tell(strings.Join(q.Addrs, ", "))
	}
	return &transport.TwinReply{Same: true, Out: out}, nil
}

// tell adds a status notice on the original machine that a clone was refused.
func (c *copies) tell(addr string) {
	c.status.note(aboutCopy, fmt.Sprintf("A copy of this machine's data folder was started at %s and refused. To make it a separate node, run there: lanjobs join MACHINE --replace", addr))
}

// look checks for a clone of this node that started while the two could not reach each other. Whichever started later stops.
func (c *copies) look(ctx context.Context) {
	copies := c.net.Gossip.Copies(c.self.NodeID)
	own := c.net.Gossip.Session()
	if len(copies) < 2 || c.status.isOut() {
		return
	}
	for _, other := range copies {
		if other.Session == own || c.net.IsOwn(other.Addr) {
			continue
		}
		if own.Less(other.Session) {
			c.tell(other.Addr)
			continue
		}
		ask, cancel := transport.WithTimeout(ctx, c.clock, copyTimeout)
		twin, ok := c.ask(ask, other.Addr)
		cancel()
		if ok && !twin.Out {
			c.status.putOut(c.problem(other.Addr))
			return
		}
	}
}
