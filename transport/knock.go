package transport

import (
	"context"
	"errors"
	"slices"
	"syscall"

	"lanjobs/task"
)

// Knock connects to a node and hangs up. If the node has an address with the given host, Knock tries no other: those may lead to another
// machine, or take seconds to fail.
func (d *Dialer) Knock(ctx context.Context, id task.NodeID, host string) error {
	ctx = Urgent(ctx) // an election waits for the answer
	addrs := d.currentAddrs(id)
	if near := slices.DeleteFunc(slices.Clone(addrs), func(addr string) bool { return Host(addr) != host }); len(near) > 0 {
		addrs = near
	}
	conn, _, err := d.dialEach(ctx, id, ALPNRPC, addrs)
	if err == nil {
		_ = conn.Close() // the node has answered, whatever Close says
	}
	return err
}

// wsaConnRefused is the error of Windows for a refused connection. It does not match syscall.ECONNREFUSED.
const wsaConnRefused = syscall.Errno(10061)

// PortClosed reports whether a dial failed because a machine answered that nothing listens on the port.
func PortClosed(err error) bool {
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, wsaConnRefused)
}
