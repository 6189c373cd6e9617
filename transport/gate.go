package transport

import (
	"context"
	"errors"
	"net/netip"

	"lanjobs/task"
)

// Gate keeps packets away from members that sleep, and keeps this machine silent while it sleeps. Package sleepers implements it.
type Gate interface {
	// Await returns when this node may send to a member, or to whoever has an address if the id is empty. It fails if that takes longer than
	// a dial may.
	Await(ctx context.Context, to task.NodeID) error
	// Admit is called for each connection that a member has opened. at is the address of this machine that the member has dialled, or the zero
	// value for a detour. If Admit returns an error, the connection is closed without an answer.
	Admit(from task.NodeID, alpn string, at netip.AddrPort) error
}

// The reasons for which a Gate sends nothing. They are a part of sentences.
var (
	ErrAsleep     = errors.New("it is asleep")
	ErrSelfAsleep = errors.New("this machine is asleep")
)

func (d *Dialer) awaitGate(ctx context.Context, to task.NodeID) error {
	if d.Gate == nil {
		return nil
	}
	return d.Gate.Await(ctx, to)
}

// dialledAt returns the address of this machine that the peer has dialled, or the zero value if it has come on a detour.
func (l *link) dialledAt() netip.AddrPort {
	local, err := netip.ParseAddrPort(l.LocalAddr().String())
	if err != nil || l.detour {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(local.Addr().Unmap().WithZone(""), local.Port())
}

// remoteIP returns the address from which the peer has dialled.
func (l *link) remoteIP() netip.Addr {
	remote, _ := netip.ParseAddrPort(l.RemoteAddr().String()) // the zero value is no address
	return remote.Addr().Unmap()
}
