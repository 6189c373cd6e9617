package node

import (
	"context"
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/host"
	"lanjobs/task"
	"lanjobs/transport"
)

// life tracks whether a node is ready, and how it must end.
type life struct {
	clock task.Clock
	serve func(context.Context) error // answers commands on this machine; nil = nothing does
	ready chan struct{}               // closed once clients are answered
	over  chan struct{}               // closed when the node must end; see how
	once  *sync.Once
	how   *atomic.Pointer[outcome]
}

// outcome says what to do when a node stops. The zero value means just stop.
type outcome struct {
	giveBack bool // its work is given back first
	staysOff bool // no start follows soon, so its vote goes to another machine too
	leave    bool // its data is set aside
	restart  bool // the node is built anew on the same data folder
	// before runs between the stop and the restart, while the data folder is unused. notice is shown by lanjobs status.
	before func() (notice string, err error)
}

func newLife(clock task.Clock) life {
	return life{clock: clock, ready: make(chan struct{}), over: make(chan struct{}), once: new(sync.Once), how: new(atomic.Pointer[outcome])}
}

// answerFirst delays the stop after init or leave, so that the client gets its answer before the socket closes.
const answerFirst = 200 * time.Millisecond

// end stops the node after a short delay. Only the first call has an effect.
func (l *life) end(after time.Duration, how outcome) {
	l.once.Do(func() {
		l.how.Store(&how)
		go func() {
			<-l.clock.After(after)
			close(l.over)
		}()
	})
}

// outcome returns the outcome passed to end, or the zero value if end was not called.
func (l *life) outcome() outcome {
	if how := l.how.Load(); how != nil {
		return *how
	}
	return outcome{}
}

// run starts all parts and shuts them down when ctx ends, a part fails or life.end is called. It returns errRestart if the node must be
// rebuilt.
func (m *machine) run(ctx context.Context) error {
	running, end := context.WithCancelCause(context.WithoutCancel(ctx))
	var parts sync.WaitGroup
	part := func(f func(context.Context) error) {
		parts.Go(func() {
			if err := f(running); err != nil && running.Err() == nil {
				end(err)
			}
		})
	}
	part(m.core.Run)
	part(m.awake.Run)
	part(m.files.Run)
	part(m.watchSleep)
	part(func(ctx context.Context) error { return m.history.Run(ctx, m.api.Watch) })
	part(func(ctx context.Context) error {
		return m.folder.WatchSpace(ctx, m.disk, func(text string) { m.status.note(aboutDisk, text) })
	})
	if m.net.Joined() {
		for _, f := range m.net.Parts(m.services()) {
			part(f)
		}
		part(m.watch)
		part(m.logs.run)
		part(m.leaveCluster)
		part(m.outage.Run)
	}
	part(func(ctx context.Context) error {
		m.awaitOwnLead(ctx)
		close(m.life.ready)
		if m.life.serve == nil {
			return nil
		}
		return m.life.serve(ctx)
	})
	m.cfg.Log.Info("node runs", "node", m.identity.Name, "id", m.identity.NodeID, "cluster", m.identity.Cluster.Name, "version", m.cfg.Version)

	var result error
	select {
	case <-ctx.Done():
		m.endLife()
		if !errors.Is(context.Cause(ctx), errKill) {
			m.giveBack(running)
		}
	case <-running.Done():
		result = context.Cause(running)
	case <-m.life.over:
		m.endLife()
		how := m.life.outcome()
		if how.giveBack {
			m.giveBack(running)
		}
		if how.restart {
			result = errRestart // tasks go on under the guard
		}
	}
	end(context.Canceled)
	parts.Wait()
	return result
}

// ownLeadTimeout is how long the only voter of a cluster waits to become leader before it answers clients.
const ownLeadTimeout = 3 * time.Second

// awaitOwnLead lets a sole voter win its election and work before clients are answered: a person who has just typed init should not read
// "no leader". A machine that needs others answers at once.
func (m *machine) awaitOwnLead(ctx context.Context) {
	if len(m.core.Raft.Servers()) != 1 || !m.core.Raft.HasCopy() {
		return
	}
	ctx, cancel := transport.WithTimeout(ctx, m.cfg.Clock, ownLeadTimeout)
	defer cancel()
	for ctx.Err() == nil {
		changed := m.core.Ledger.Changed()
		ready := false
		m.core.Ledger.Read(func(s *fsm.State) {
			n := s.Nodes.Get(m.identity.NodeID)
			ready = n != nil && n.Incarnation == m.core.parts.Incarnation && s.Cluster.ID == m.identity.Cluster.ID
		})
		if ready {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

const (
	// orderlyTimeout bounds an orderly end, beyond the time that tasks have to stop.
	orderlyTimeout = 5 * time.Second
	// longestGrace is how long a task may take to stop when its node ends, whatever its stop_grace: service managers wait for 90 s.
	longestGrace = task.Minute
)

// giveBack transfers leadership and passes running tasks to other machines or to this node's next start (worker.Leave). It stops all tasks
// if they cannot outlive this process: inside lanjobs run, as the first process of a container, or when the machine shuts down.
func (m *machine) giveBack(ctx context.Context) {
	hand, cancel := transport.WithTimeout(ctx, m.cfg.Clock, orderlyTimeout)
	if err := m.core.HandOver(hand); err != nil {
		m.cfg.Log.Debug("leadership not handed over", "error", err)
	}
	cancel()
	stop, cancel := transport.WithTimeout(ctx, m.cfg.Clock, longestGrace.Duration()+3*orderlyTimeout)
	defer cancel()
	shutsDown := !m.cfg.Embedded && host.ShutsDown(stop)
	// Otherwise two of three machines that are switched off within a minute would stop the third for the night.
	if shutsDown || m.life.outcome().staysOff {
		vote, cancel := transport.WithTimeout(stop, m.cfg.Clock, orderlyTimeout)
		m.core.giveVote(vote)
		cancel()
	}
	follows := !m.cfg.Embedded && os.Getpid() != 1 && !shutsDown
	if err := m.core.Worker().Leave(stop, longestGrace, follows); err != nil {
		m.cfg.Log.Warn("not all work was given back", "error", err)
	}
	if err := m.core.Raft.PrepareRestart(ctx, orderlyTimeout); err != nil {
		m.cfg.Log.Info("the next start replays the log", "error", err)
	}
}

// leaveCluster waits until this machine is put out of its cluster, and then stops what it runs and its Raft. Its leases run out by themselves.
func (m *machine) leaveCluster(ctx context.Context) error {
	select {
	case <-m.status.left:
	case <-ctx.Done():
		return nil
	}
	if err := m.core.Raft.Close(); err != nil {
		m.cfg.Log.Warn("raft did not end in order", "error", err)
	}
	stop, cancel := transport.WithTimeout(ctx, m.cfg.Clock, task.DefaultStopGrace.Duration()+orderlyTimeout)
	defer cancel()
	if err := m.core.Worker().Shutdown(stop, task.DefaultStopGrace); err != nil && ctx.Err() == nil {
		m.cfg.Log.Warn("what ran here could not be reported", "error", err)
	}
	return nil
}

// beginLife notes in the data folder that the node runs; a start that finds the note follows a crash. A node inside `lanjobs run` does not count:
// killing that command is an ordinary way to end it.
func (m *machine) beginLife(again bool) error {
	if m.cfg.Embedded {
		return nil
	}
	if again { // an in-process restart is no crash, even if the disk failed to record the stop
		if err := m.store.EndLife(); err != nil {
			return err
		}
	}
	return m.store.BeginLife()
}

// endLife records an orderly stop. It is called as soon as the node is told to stop.
func (m *machine) endLife() {
	if m.store == nil || m.cfg.Embedded {
		return
	}
	if err := m.store.EndLife(); err != nil {
		m.cfg.Log.Warn("cannot record the shutdown; the next start will count it as a crash", "error", err)
	}
}
