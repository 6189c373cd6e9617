package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"lanjobs/fsm"
	"lanjobs/node/joining"
	"lanjobs/node/local"
	"lanjobs/node/raftstore"
	"lanjobs/task"
)

// Level is the highest version of the ledger's entries that this binary can apply.
const Level = fsm.Level

// errRestart means that the node must be built anew on the same data folder: it has become a member of a cluster, or belongs to another history.
var errRestart = errors.New("restart")

// Node is a running node. It may restart within the process; running tasks do not notice, since the guard has them.
type Node struct {
	cfg local.Config

	mu   sync.Mutex
	live *machine
	run  sync.WaitGroup
	stop context.CancelCauseFunc // cancels Run; nil before Run is called
}

// errKill ends a node at once: its tasks are killed.
var errKill = errors.New("told to stop at once")

// Open builds a node. Its socket exists when Open returns, unless the node is embedded, and answers once Run is called. An error is a
// *task.Problem that says what to do.
func Open(ctx context.Context, cfg local.Config) (*Node, error) {
	if err := cfg.Validate(); err != nil {
		return nil, task.NewProblem(task.ErrInvalid, err.Error(), "")
	}
	m, err := openMachine(ctx, cfg, false)
	if err != nil {
		return nil, local.StartProblem(cfg.DataDir, err)
	}
	return &Node{cfg: cfg, live: m}, nil
}

// Run keeps the node going until ctx ends, Stop is called or a part of it fails. When told to end it hands leadership over and gives its work
// back.
func (n *Node) Run(ctx context.Context) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	n.mu.Lock()
	n.stop = stop
	n.run.Add(1)
	n.mu.Unlock()
	defer n.run.Done()
	for {
		m := n.current()
		err := m.run(ctx)
		err = errors.Join(err, m.close())
		how := m.life.outcome()
		if how.leave && err == nil {
			return local.SetAside(n.cfg.DataDir)
		}
		if !errors.Is(err, errRestart) {
			return err
		}
		notice := ""
		if how.before != nil {
			if notice, err = how.before(); err != nil {
				return err
			}
		}
		if m, err = openMachine(ctx, n.cfg, true); err != nil {
			return err
		}
		if notice != "" {
			m.status.note(aboutHistory, notice)
		}
		n.mu.Lock()
		n.live = m
		n.mu.Unlock()
	}
}

// openMachine builds a machine. If the node has lost its log, it first rejoins as a new member. If its cluster has a newer generation, it
// switches to that.
func openMachine(ctx context.Context, cfg local.Config, again bool) (*machine, error) {
	m, err := buildMachine(ctx, cfg, again)
	if over, is := errors.AsType[*errOver](err); is {
		if err := goOver(cfg, over); err != nil {
			return nil, err
		}
		m, err = buildMachine(ctx, cfg, again)
	}
	lost, is := errors.AsType[*raftstore.LostError](err)
	if !is {
		return m, err
	}
	aside, err := joining.Again(ctx, cfg, lost)
	if err != nil {
		return nil, err
	}
	m, err = buildMachine(ctx, cfg, again)
	if err == nil {
		m.status.note(aboutStore, fmt.Sprintf("This machine's log of the cluster was lost (%s) and comes from the others anew; what was left of it is in %s.", lost.Reason, aside))
	}
	return m, err
}

func (n *Node) current() *machine {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.live
}

// API answers the requests of this machine's owner, for a process that embeds the node.
func (n *Node) API() http.Handler {
	return asOwner(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m := n.current()
		select {
		case <-m.life.ready:
		case <-r.Context().Done():
		}
		m.api.ServeHTTP(w, r)
	}))
}

// Stop ends Run in order and waits for it. If ctx ends before that, it kills the running tasks.
func (n *Node) Stop(ctx context.Context) error {
	n.mu.Lock()
	stop := n.stop
	n.mu.Unlock()
	if stop == nil {
		n.current().endLife()
		return n.current().close()
	}
	if ctx.Err() != nil {
		n.current().runner.KillAll()
		stop(errKill)
	} else {
		stop(context.Canceled)
	}
	done := make(chan struct{})
	go func() { n.run.Wait(); close(done) }()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		n.current().runner.KillAll()
		<-done
		return context.Cause(ctx)
	}
}
