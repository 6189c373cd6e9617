package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"lanjobs/node/machine/host"
	"lanjobs/node/machine/upgrade"
	"lanjobs/node/members/control"
	"lanjobs/node/worker"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/sleepers"
)

const (
	// orderlyTimeout limits each step of a graceful shutdown, apart from waiting for tasks to stop.
	orderlyTimeout = 5 * time.Second
	// longestGrace caps a task's stop_grace when the node shuts down, because service managers kill the node after 90 s.
	longestGrace = task.Minute
)

// Departure says what a stopping node hands over to other machines. It always hands over leadership, and the tasks that can save their work.
type Departure struct {
	Vote     bool
	AllTasks bool // also the tasks that lose their work; otherwise they wait for the node to return (worker.Leave)
	// KeepsTasks keeps a task that catches SIGTERM but shows no sign of saving its work, because the node returns at once. AllTasks overrides it.
	KeepsTasks bool
}

// keep returns which tasks run on without the node.
func (d Departure) keep() worker.Keep {
	switch {
	case d.AllTasks:
		return worker.KeepNone
	case d.KeepsTasks:
		return worker.KeepUnlessSaving
	}
	return worker.KeepUnlessHandling
}

// DepartureFor implements "who goes away hands over" (docs/internals/laws.md).
func (c *Core) DepartureFor(next host.StopReason) Departure {
	switch next {
	case host.Restarts:
		return Departure{KeepsTasks: true}
	case host.StaysOff:
		return Departure{Vote: true, AllTasks: true}
	}
	// Take the choices that are safe in both cases: the cluster goes on if the node stays off, and no work is lost if it returns.
	return Departure{Vote: c.voteNeeded()}
}

// Depart prepares for a stop of this node. The vote does not wait for the tasks, because the network may go away before they have ended.
func (c *Core) Depart(ctx context.Context, d Departure) {
	ctx, cancel := transport.WithTimeout(sleepers.ByRequest(ctx), c.parts.Clock, longestGrace.Duration()+3*orderlyTimeout)
	defer cancel()
	var vote sync.WaitGroup
	gave := false
	staysOff := d.Vote && d.AllTasks
	if staysOff {
		vote.Go(func() { c.sleeper.Withdraw(ctx) })
	}
	if d.Vote {
		vote.Go(func() {
			c.waker.WakeHeir(ctx)
			gave = c.giveUpVote(ctx)
		})
	} else {
		c.stepDown(ctx)
	}
	if err := c.worker.Leave(ctx, longestGrace, d.keep()); err != nil {
		c.parts.Log.Warn("cannot hand over all running tasks before stopping", "error", err)
	}
	vote.Wait()
	if gave { // a leader may have returned the vote while the tasks ended
		c.giveUpVote(ctx)
	}
	if staysOff {
		c.announceStop(ctx)
	}
	c.wakeSnapshot.saveBeforeStop(ctx)
}

// announceTimeout is short, because the leader also notices the absence without the announcement, a minute later.
const announceTimeout = time.Second

// announceStop tells the leader that the silence which follows is on purpose.
func (c *Core) announceStop(ctx context.Context) {
	if leader := c.knownLeader(); leader == "" || leader == c.parts.Self {
		return
	}
	c.worker.StopPolling()
	ctx, cancel := transport.WithTimeout(ctx, c.parts.Clock, announceTimeout)
	defer cancel()
	request := &transport.SleepRequest{Incarnation: c.parts.Incarnation, Stops: true}
	if _, err := control.Ask[transport.Ack](ctx, c.control, transport.MethodSleep, request); err != nil {
		c.parts.Log.Debug("cannot tell the leader that this node stops", "error", err)
	}
}

// stopReason returns why the node stops: to restart, to stay off, or Unknown. cause is the error that ended the context of the node.
func (inst *instance) stopReason(ctx context.Context, cause error) host.StopReason {
	switch asked := inst.life.outcome().next; {
	case inst.cfg.Embedded:
		return host.Restarts // lanjobs run has no vote to give
	case inst.life.shutsDown.Load() || errors.Is(cause, host.ErrShutdown):
		return host.StaysOff
	case asked != host.Unknown:
		return asked
	}
	ctx, cancel := transport.WithTimeout(ctx, inst.cfg.Clock, orderlyTimeout)
	defer cancel()
	return host.AskStopReason(ctx, inst.cfg.Service)
}

// depart hands over before a stop.
func (inst *instance) depart(ctx context.Context, d Departure) {
	if inst.status.Excluded() {
		return // a removed node is already stopping its tasks, and no leader would acknowledge their reports
	}
	if inst.cfg.Embedded || upgrade.FirstProcess() { // the tasks end with this process
		d.AllTasks = true
	}
	inst.cfg.Log.Info("this node stops", "gives_vote", d.Vote, "stops_all_tasks", d.AllTasks)
	inst.core.Depart(ctx, d)
	if err := inst.core.Raft.PrepareRestart(ctx, orderlyTimeout); err != nil {
		inst.cfg.Log.Info("cannot take a snapshot; the next start will replay the log", "error", err)
	}
}

// HandOver implements api.Process.
func (m backend) HandOver(ctx context.Context) error {
	if m.status.Excluded() {
		return nil
	}
	if m.core.keepsOnlyVote() && !m.core.alone() {
		return task.NewProblem(task.ErrConflict, m.identity.Name+" keeps the only vote, so the cluster waits until it is back.",
			"To let the other machines go on without it, type this while it runs: "+paste.Command("lanjobs node promote %s --auto", m.identity.Name))
	}
	m.core.waker.WakeHeir(ctx)
	if err := m.core.GiveVote(ctx); err != nil {
		return task.NewProblem(task.ErrConflict, m.identity.Name+" cannot hand over its vote and its work: "+err.Error()+".",
			"The cluster needs this machine to go on. Until it is back, no job starts and no other machine continues its tasks.")
	}
	if m.leader() == "" && !m.core.alone() {
		return task.NewProblem(task.ErrConflict, m.identity.Name+" cannot hand over its work: "+errNoLeaderToAsk.Error()+".",
			"Its tasks continue when a leader is back, and this machine has returned or their leases have ended.")
	}
	return nil
}

// Stop implements api.Process.
func (m backend) Stop(how apitype.StopBody) {
	next := host.Restarts
	if how.StaysOff {
		next = host.StaysOff
	}
	m.life.end(responseDelay, outcome{next: next, keepsTasks: how.KeepsTasks})
}
