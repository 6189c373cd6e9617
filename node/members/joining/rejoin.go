package joining

import (
	"context"
	"errors"
	"fmt"
	"time"

	"lanjobs/node/machine/local"
	"lanjobs/node/members/control"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/join"
)

// How long and how often a node that lost its Raft log tries to rejoin its cluster.
const (
	rejoinTimeout = 20 * time.Second
	rejoinRetry   = time.Second
)

var errNobodyElse = errors.New("this node is the only machine of its cluster")

// Rejoin rejoins a node that lost its Raft log, under a new id. Under the old id, its votes could contradict entries that it had
// acknowledged. The node authenticates with its old certificate, and the leader replaces the old id. The damaged log is set aside.
// Settings, address book and running tasks stay; the old leases expire.
func Rejoin(ctx context.Context, cfg local.Config, lost *raftstore.LostError) (aside string, err error) {
	if aside, err = rejoin(ctx, cfg, lost); err != nil {
		return "", explain(lost, err)
	}
	return aside, nil
}

var errIsCopy = errors.New("its data folder is a copy of another machine's")

// explain returns the error, with advice, for a node that lost its Raft log and could not rejoin.
func explain(lost *raftstore.LostError, err error) error {
	hint := "If there is a backup: " + paste.Command("lanjobs backup restore FILE --replace") + " · Without one, " + paste.Command("lanjobs leave --force") + " moves the data aside so that you can start again."
	if !errors.Is(err, errNobodyElse) {
		hint = fmt.Sprintf("The other members still have all data, but this node could not rejoin (%v). Start it again when they are online, or: %s",
			err, paste.Command("lanjobs join MACHINE --replace"))
	}
	return task.NewProblem(task.ErrConflict, lost.Error(), hint)
}

func rejoin(ctx context.Context, cfg local.Config, lost *raftstore.LostError) (aside string, err error) {
	ctx, cancel := transport.WithTimeout(ctx, cfg.Clock, rejoinTimeout)
	defer cancel()
	store, old, settings, err := local.OpenStopped(cfg.DataDir)
	if err != nil {
		return "", err
	}
	defer store.Close()
	if origin, _ := store.Origin(); origin.IsCopy() { // the new id would replace the original's
		return "", errIsCopy
	}
	book, err := discovery.OpenBook(store.Book(), cfg.Clock, cfg.Log)
	if err != nil {
		return "", err
	}
	if !old.Member() || len(book.IDs()) == 0 {
		return "", errNobodyElse
	}
	listen, err := cfg.ListenAddr(settings)
	if err != nil {
		return "", err
	}
	next, err := identity.New(old.Name)
	if err != nil {
		return "", err
	}
	q := &transport.RejoinRequest{Addrs: local.Addresses(listen), Why: string(lost.Reason), Info: infoOf(next, cfg, settings.Worker)}
	if q.CSR, err = next.CSR(); err != nil {
		return "", err
	}
	reply, err := askLeader(ctx, old, book, cfg.Clock, q)
	if err != nil {
		return "", err
	}
	if err := next.Adopt(reply.Cluster, reply.Cert); err != nil {
		return "", err
	}
	// Save the identity first. After a crash, a new identity with the old log is detected, but the old identity without a log would look
	// like a fresh node.
	if err := next.Save(cfg.DataDir); err != nil {
		return "", err
	}
	return raftstore.SetAside(cfg.DataDir)
}

// askLeader sends the rejoin request under the node's old identity. It retries until a leader responds or ctx ends.
func askLeader(ctx context.Context, old *identity.Identity, book *discovery.Book, clock task.Clock, q *transport.RejoinRequest) (*join.Reply, error) {
	trust, err := transport.NewTrust(old, clock, nil)
	if err != nil {
		return nil, err
	}
	dialer := &transport.Dialer{Trust: trust, Book: book, Net: transport.DialTCP, Clock: clock}
	nobody := transport.HandlerFunc(func(context.Context, task.NodeID, transport.Method, []byte) (any, error) {
		return nil, task.NewProblem(task.ErrNoLeader, "this node is not the leader", "")
	})
	caller := transport.NewClient(transport.ClientConfig{Self: old.NodeID, Local: nobody, Dial: dialer.To(transport.ALPNRPC), Generation: old.Cluster.Generation})
	defer caller.Close()
	c := control.New(control.Config{Self: old.NodeID, Caller: caller, Clock: clock, Known: func() task.NodeID { return "" }, Members: book.IDs})
	for {
		reply, err := control.Ask[join.Reply](ctx, c, transport.MethodRejoin, q)
		if !errors.Is(err, task.ErrNoLeader) || !async.Sleep(ctx, clock, rejoinRetry) {
			return reply, err
		}
	}
}
