package node

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// brokenLedgers raises the alert about a member that cannot apply a committed entry. That member can no longer commit anything itself, so
// it tells the leader. If no leader answers, it sends the message to the channels that it last knew.
type brokenLedgers struct {
	core *Core

	mu    sync.Mutex
	heard map[task.NodeID]brokenReport // the newest report of each member
}

type brokenReport struct {
	cause string
	at    time.Duration // by Clock.Awake
}

const (
	brokenEvery    = 5 * time.Second  // how often a member repeats its report, so that a new leader hears it
	brokenMemory   = 20 * time.Second // how long a report counts, and how long a member looks for a leader before it sends the message
	brokenTrusted  = 12               // after a leader has accepted this many reports, it has had the time to send the message
	brokenSendWait = time.Minute      // the pause before a failed message is sent again
)

// run waits until this member's ledger breaks. It then stops Raft, so that the member neither leads nor votes, and reports until ctx ends.
func (b *brokenLedgers) run(ctx context.Context) error {
	c, p := b.core, &b.core.parts
	if !async.Wait(ctx, c.Ledger.Breaks()) {
		return nil
	}
	p.Broken(c.Ledger.Broken())
	if err := c.Raft.Close(); err != nil {
		p.Log.Warn("Raft did not shut down cleanly", "error", err)
	}
	var message task.Notification
	var unsent []task.Channel
	c.Ledger.Read(func(s *fsm.State) { message, unsent = alerts.Direct(s, *c.BrokenAlert(), p.Clock.Wall()) })
	sendAt := p.Clock.Awake()
	if len(c.othersWithLog()) > 0 {
		sendAt += brokenMemory // the others may have to elect a leader first
	}
	for accepted := 0; ; {
		report := &transport.BrokenRequest{Cause: c.Ledger.Broken().Error()}
		if len(transport.CallAll[transport.Ack](ctx, p.Caller, p.Clock, brokenEvery, c.others(), transport.MethodBroken, report)) > 0 {
			// The leader sends the message, unless it fails on the same entry in a moment.
			accepted++
			if accepted >= brokenTrusted {
				unsent = nil
			}
			sendAt = p.Clock.Awake() + brokenMemory
		}
		if p.Notifier != nil && p.Clock.Awake() >= sendAt {
			unsent = slices.DeleteFunc(unsent, func(ch task.Channel) bool { return p.Notifier.Notify(ctx, ch, message) == nil })
			sendAt = p.Clock.Awake() + brokenSendWait
		}
		if !async.Sleep(ctx, p.Clock, brokenEvery) {
			return nil
		}
	}
}

// hear records the report of another member. Only the leader accepts it.
func (b *brokenLedgers) hear(_ context.Context, from task.NodeID, q *transport.BrokenRequest) (*transport.Ack, error) {
	if !b.core.leader.Leading() {
		return nil, task.ErrNoLeader
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.heard[from] = brokenReport{task.OneLine(q.Cause), b.core.parts.Clock.Awake()}
	return &transport.Ack{}, nil
}

// forget drops the report of a member that has started again. If its ledger still breaks, it reports that anew.
func (b *brokenLedgers) forget(id task.NodeID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.heard, id)
}

// causes returns why each member that has reported lately cannot read the ledger.
func (b *brokenLedgers) causes() map[task.NodeID]string {
	b.mu.Lock()
	defer b.mu.Unlock()
	now, out := b.core.parts.Clock.Awake(), map[task.NodeID]string{}
	maps.DeleteFunc(b.heard, func(_ task.NodeID, r brokenReport) bool { return now-r.at > brokenMemory })
	for id, r := range b.heard {
		out[id] = r.cause
	}
	return out
}

// BrokenAlert returns the alert about this member's ledger, or nil if the ledger is whole.
func (c *Core) BrokenAlert() *task.Alert {
	err := c.Ledger.Broken()
	if err == nil {
		return nil
	}
	return new(alerts.Broken(c.parts.Info().Name, err.Error(), c.Ledger.BrokenSince()))
}
