package node

import (
	"context"
	"slices"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// noLeaderAlert sends the alert that there is no leader. Without a leader the machines cannot agree on a sender, so they try one after
// another, and each first asks whether the alert was already sent. All use the same message id, so that receivers can drop duplicates.
type noLeaderAlert struct {
	core *Core

	mu     sync.Mutex
	sent   bool          // an alert about this outage has been sent
	length time.Duration // how long the current or last outage has lasted
	ended  time.Duration // when a leader was found again (Clock.Awake), or 0 while there is none
}

const (
	leaderCheckEvery = 10 * time.Second
	nextSenderDelay  = 30 * time.Second
	rememberFor      = time.Minute // how long a new leader can still learn that a "no leader" alert was sent
)

// run checks for a missing leader until ctx ends.
func (o *noLeaderAlert) run(ctx context.Context) error {
	for async.Tick(ctx, o.core.parts.Clock, leaderCheckEvery) {
		o.check(ctx)
	}
	return nil
}

func (o *noLeaderAlert) check(ctx context.Context) {
	p, silence := &o.core.parts, o.core.leaderless()
	sent := o.note(silence)
	if silence == 0 || sent || p.Notifier == nil || o.core.waker.CanWakeVoters() { // voters that wake for the next change are no outage
		return
	}
	others := o.senders()
	turn := 0
	for _, id := range others {
		if id < p.Self {
			turn++
		}
	}
	var n task.Notification
	var to []task.Channel
	o.core.Ledger.Read(func(s *fsm.State) {
		n, to = alerts.Leaderless(s, p.Info().Name, silence, silence-time.Duration(turn)*nextSenderDelay, p.Clock.Wall())
	})
	if len(to) == 0 {
		return
	}
	if o.ask(ctx, others) == 0 {
		sent := false
		for _, ch := range to {
			sent = o.core.notifyOnce(ctx, ch, n) == nil || sent
		}
		if !sent {
			return // sending failed; the next check or another machine will retry
		}
	}
	o.mu.Lock()
	o.sent = true
	o.mu.Unlock()
}

// senders returns the other machines that may send the alert. Only those with a log know where to send it.
func (o *noLeaderAlert) senders() []task.NodeID {
	withLog := o.core.othersWithLog()
	return slices.DeleteFunc(o.core.others(), func(id task.NodeID) bool { return !slices.Contains(withLog, id) })
}

// note records how long the cluster has had no leader, and reports whether an alert was already sent.
func (o *noLeaderAlert) note(silence time.Duration) (sent bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := o.core.parts.Clock.Awake()
	switch {
	case silence > 0 && o.ended > 0: // a new outage has begun
		o.length = silence
		o.ended = 0
		o.sent = false
	case silence > 0:
		o.length = silence
	case o.ended == 0:
		o.ended = now
	case now-o.ended >= rememberFor:
		o.length, o.sent = 0, false
	}
	return o.sent
}

// reported returns the length of the current or just ended time without a leader, if an alert was sent for it.
func (o *noLeaderAlert) reported() task.Millis {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.sent {
		return 0
	}
	return task.MillisOf(o.length)
}

// ask asks the other machines whether they sent a "no leader" alert, and returns the longest outage that they report.
func (o *noLeaderAlert) ask(ctx context.Context, others []task.NodeID) (longest task.Millis) {
	for _, r := range transport.PingAll(ctx, o.core.parts.Caller, o.core.parts.Clock, leaderCheckEvery, others) {
		longest = max(longest, r.NoLeader)
	}
	return longest
}

// outage returns how long the cluster had no leader before the last election, if an alert was sent about it.
func (o *noLeaderAlert) outage(ctx context.Context) time.Duration {
	return max(o.reported(), o.ask(ctx, o.senders())).Duration()
}
