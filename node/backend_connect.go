package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"lanjobs/node/members/network"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// Connect implements api.Machine.
func (m backend) Connect(ctx context.Context, b apitype.ConnectBody) (*apitype.ConnectView, error) {
	if !m.net.Joined() {
		return nil, task.NewProblem(task.ErrConflict, "this machine belongs to no cluster.", "To join one: "+paste.Command("lanjobs join %s", b.Address))
	}
	_, addr, err := join.PeerAddr(b.Address)
	if err != nil {
		return nil, err
	}
	view, err := m.net.Connect(ctx, addr)
	if errors.Is(err, network.ErrVPNNotSaved) {
		return nil, task.NewProblem(task.ErrConflict, fmt.Sprintf("a member answers at %s, but %v.", addr, err), "Check this machine's disk: "+paste.Command("lanjobs doctor"))
	}
	if err != nil {
		return nil, notConnected(m.identity.Cluster.Name, addr, err)
	}
	if view.Node == m.identity.NodeID {
		return nil, task.NewProblem(task.ErrConflict, addr+" is this machine's own address.", "Name another member of the cluster.")
	}
	return view, nil
}

// vpnAdvice returns advice about this machine's VPN if it has lost its cluster, and otherwise "".
func (inst *instance) vpnAdvice() string {
	const searchTime = 5 * time.Second // a node that starts or wakes reaches nobody at first
	advice := inst.net.VPNAdvice()
	if advice == "" || inst.leader() != "" || inst.core.exclusion() != nil || inst.core.listened() < searchTime {
		return ""
	}
	return advice
}

// notConnected explains why no member was found at an address. Only a machine that has answered is a conflict.
func notConnected(cluster, addr string, err error) error {
	refusal, wasRefused := errors.AsType[*transport.Refusal](err)
	switch {
	case errors.Is(err, identity.ErrWrongCluster):
		return task.NewProblem(task.ErrConflict, fmt.Sprintf("this machine belongs to %q, and %s belongs to another cluster.", cluster, addr),
			fmt.Sprintf("Run %s first, or move this machine's data aside: %s", paste.Command("lanjobs leave"), paste.Command("lanjobs join %s --replace", addr)))
	case wasRefused && !errors.Is(err, transport.ErrNotRunning):
		return task.NewProblem(task.ErrConflict, fmt.Sprintf("this machine belongs to %q, but cannot connect to %s: %v.", cluster, addr, refusal.Reason),
			"For details: "+paste.Command("lanjobs doctor"))
	}
	return task.NewProblem(task.ErrNoLeader, fmt.Sprintf("no member of %q answers at %s (%s).", cluster, addr, transport.ShortReason(err)),
		"Check the address, and that lanjobs runs there with an open port.")
}
