package joining

import (
	"context"
	"errors"
	"time"

	"lanjobs/node/machine/local"
	"lanjobs/node/members/control"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/task/system/async"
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
		return "", explain(cfg, lost, err)
	}
	return aside, nil
}

var errRemoved = task.NewProblem(task.ErrNotAllowed, "it was removed from the cluster", "")

var errIsCopy = errors.New("its data folder is a copy of another machine's")

func rejoin(ctx context.Context, cfg local.Config, lost *raftstore.LostError) (aside string, err error) {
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
	ask := func(q *transport.RejoinRequest) (*join.Reply, error) { return askLeader(ctx, old, book, cfg.Clock, q) }
	q := transport.RejoinRequest{Addrs: local.Addresses(listen), Why: string(lost.Reason), Info: infoOf(old, cfg, settings.Worker)}
	// Replace the identity first. After a crash, a new identity with the old log is detected, but the old identity without a log would look
	// like a fresh node.
	if err := replaceIdentity(cfg.DataDir, old, q, ask); err != nil {
		return "", err
	}
	return setLogAside(cfg, lost)
}

// setLogAside sets a lost log aside. If the disk has damaged it, the new store begins with the note of a repair. An unreported repair
// counts too: a damaged snapshot is set aside first, and then the log only seems to lack it.
func setLogAside(cfg local.Config, lost *raftstore.LostError) (aside string, err error) {
	store := raftstore.Config{DataDir: cfg.DataDir, Log: cfg.Log}
	wasDamaged := lost.BlamesDisk || raftstore.ReadRepairs(store).Unreported() > 0
	aside, err = raftstore.SetAside(cfg.DataDir)
	if err == nil && wasDamaged {
		raftstore.ReadRepairs(store).Add()
	}
	return aside, err
}

// askLeader sends the rejoin request under the node's old identity. It retries until a leader responds, and returns a *noLeaderError
// if none does in time.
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
	asking, cancel := transport.WithTimeout(ctx, clock, rejoinTimeout)
	defer cancel()
	for {
		reply, err := control.Ask[join.Reply](asking, c, transport.MethodRejoin, q)
		if c.RefusedAsRemoved(err) {
			return nil, errRemoved
		}
		isUnanswered := errors.Is(err, task.ErrNoLeader) || err != nil && asking.Err() != nil
		if !isUnanswered {
			return reply, err
		}
		if !async.Sleep(asking, clock, rejoinRetry) {
			return nil, &noLeaderError{copies: findCopies(ctx, caller, book, clock)}
		}
	}
}
