package joining

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// This file joins a machine whose old node still runs. That node leaves only when the new cluster has admitted the machine,
// so a bad token or an unreachable peer costs nothing.

// OldNode is the running node that a join replaces.
type OldNode struct {
	// Leave ends the node, and returns when its data folder and its port are free.
	Leave func(context.Context) error
	// KeepsData means that Leave only stops the node, which starts again if the join fails.
	KeepsData bool
	// Addrs are the addresses on which the node listens, as ip:port.
	Addrs []string
	// ClusterIsFull means that the node's cluster admits no further machine.
	ClusterIsFull bool
}

// replace joins a cluster on a machine that already has a node, which the new one replaces.
func (j *joiner) replace(ctx context.Context, token string, old *OldNode) (cluster string, err error) {
	before, err := identity.Read(j.cfg.DataDir)
	isMember := err == nil && before.Member()
	isSameCluster := isMember && before.Cluster.HasIssued(token)
	needsItsPlace := isSameCluster && old.ClusterIsFull
	if old.KeepsData || needsItsPlace {
		return j.joinAfterLeaving(ctx, token, old)
	}
	holdsPort := isMember && old.listensOn(j.listen.Port()) // a node without a cluster opens no port
	if !holdsPort {
		if err := checkPort(j.listen); err != nil {
			return "", err
		}
	}
	reply, err := j.redeem(ctx, token)
	// A cluster looks at the name only if the token is valid.
	needsItsName := isSameCluster && before.Name == j.cfg.Name && errors.Is(err, task.ErrConflict)
	if needsItsName && j.isOwnPeer(ctx) {
		return "", task.NewProblem(task.ErrConflict, j.conf.Peer+" is this machine, which cannot admit itself after it has left. Nothing was changed.",
			"Name another member: "+paste.Command("lanjobs join MACHINE --replace"))
	}
	if needsItsName {
		return j.joinAfterLeaving(ctx, token, old)
	}
	if err != nil {
		return "", err
	}
	// The token is spent, and the node would go on leaving after an interruption.
	if err := old.Leave(context.WithoutCancel(ctx)); err != nil {
		return "", j.explainHalfJoined(reply, err)
	}
	return j.settle(reply)
}

func (j *joiner) joinAfterLeaving(ctx context.Context, token string, old *OldNode) (cluster string, err error) {
	if err := old.Leave(ctx); err != nil {
		return "", err
	}
	return j.join(ctx, token, nil)
}

// isOwnPeer reports whether the peer's address is the one on which this machine listens.
func (j *joiner) isOwnPeer(ctx context.Context) bool {
	isOwn := func(addr string) bool {
		peer, err := netip.ParseAddrPort(addr)
		isOnLoopback := err == nil && peer.Addr().IsLoopback() && j.listen.Addr().IsUnspecified() && peer.Port() == j.listen.Port()
		return isOnLoopback || slices.Contains(j.conf.Addrs, addr)
	}
	return slices.ContainsFunc(resolvePeer(ctx, j.conf.Peer), isOwn)
}

// listensOn reports whether the node may hold a port. If its addresses are not known, it may hold any.
func (old *OldNode) listensOn(port uint16) bool {
	hasPort := func(addr string) bool {
		parsed, err := netip.ParseAddrPort(addr)
		return err != nil || parsed.Port() == port
	}
	return len(old.Addrs) == 0 || slices.ContainsFunc(old.Addrs, hasPort)
}

// explainHalfJoined returns the error for an old node that has not left, although the cluster has admitted its successor.
func (j *joiner) explainHalfJoined(reply *join.Reply, cause error) error {
	return task.NewProblem(task.ErrConflict,
		fmt.Sprintf("%q has admitted this machine, but its old node has not left: %v", reply.Cluster.Name, cause),
		"Type on a member: "+paste.Command("lanjobs node rm %s", j.cfg.Name)+" · Then join again, with a new token or code")
}
