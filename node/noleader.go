package node

import (
	"context"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/alerts"
	"lanjobs/node/leader"
	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/transport"
)

// orphans sends the alert that there is no leader. Nothing can be committed then, so the machines with a ledger take turns, and each first
// asks the others whether it was sent. All use the same message id, in case they cannot reach each other.
type orphans struct {
	self     task.NodeID
	name     func() string
	clock    task.Clock
	notifier leader.Notifier
	read     func(func(*fsm.State))
	silence  func() time.Duration // how long no leader has been known; 0 = there is one, or this machine has no part in the cluster
	others   func() []task.NodeID // the other members that are reachable
	caller   transport.Caller

	mu     sync.Mutex
	told   bool          // people know of this time without a leader
	length time.Duration // of the time without a leader; 0 = there was none lately
	ended  time.Duration // Awake() at its end; 0 = it goes on
}

const (
	lookForLeader = 10 * time.Second
	turnOfNext    = 30 * time.Second
	rememberFor   = time.Minute // how long an outage is remembered for the new leader
)

// run checks for a missing leader until ctx ends.
func (o *orphans) run(ctx context.Context) error {
	for bell.Sleep(ctx, o.clock, lookForLeader) {
		o.look(ctx)
	}
	return nil
}

func (o *orphans) look(ctx context.Context) {
	silence := o.silence()
	told := o.note(silence)
	if silence == 0 || told || o.notifier == nil {
		return
	}
	others := o.others()
	turn := 0
	for _, id := range others {
		if id < o.self {
			turn++
		}
	}
	var n task.Notification
	var to []task.Channel
	o.read(func(s *fsm.State) {
		n, to = alerts.Leaderless(s, o.name(), silence, silence-time.Duration(turn)*turnOfNext, o.clock.Wall())
	})
	if len(to) == 0 {
		return
	}
	if o.ask(ctx, others) == 0 {
		sent := false
		for _, ch := range to {
			sent = o.notifier.Notify(ctx, ch, n) == nil || sent
		}
		if !sent {
			return // another machine may reach the service, or this one a little later
		}
	}
	o.mu.Lock()
	o.told = true
	o.mu.Unlock()
}

// note records how long the cluster has had no leader, and reports whether an alert was already sent.
func (o *orphans) note(silence time.Duration) (told bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := o.clock.Awake()
	switch {
	case silence > 0 && o.ended > 0: // a new outage
		o.length, o.ended, o.told = silence, 0, false
	case silence > 0:
		o.length = silence
	case o.ended == 0:
		o.ended = now
	case now-o.ended >= rememberFor:
		o.length, o.told = 0, false
	}
	return o.told
}

// known returns the length of the current or just ended time without a leader, if an alert was sent for it.
func (o *orphans) known() task.Millis {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.told {
		return 0
	}
	return task.MillisOf(o.length)
}

// ask returns the longest reported outage that other machines know of.
func (o *orphans) ask(ctx context.Context, others []task.NodeID) (longest task.Millis) {
	for _, id := range others {
		var r transport.PingReply
		ctx, cancel := transport.WithTimeout(ctx, o.clock, lookForLeader)
		if o.caller.Call(ctx, id, transport.MethodPing, &transport.PingRequest{}, &r) == nil {
			longest = max(longest, r.NoLeader)
		}
		cancel()
	}
	return longest
}

// outage returns how long the cluster had no leader before the last election, if an alert was sent about it.
func (o *orphans) outage(ctx context.Context) time.Duration {
	return max(o.known(), o.ask(ctx, o.others())).Duration()
}
