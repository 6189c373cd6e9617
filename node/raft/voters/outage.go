package voters

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

const (
	// outageAfter is how long the cluster may be without a leader before this node checks which voters are missing.
	outageAfter = 10 * time.Second
	outageEvery = 5 * time.Second
)

// Outage tracks which voters are unreachable while the cluster has no leader. It pings them, because gossip also reports machines as alive
// whose Raft has stopped.
type Outage struct {
	Clock task.Clock
	Log   *slog.Logger
	// Leaderless returns how long the cluster has had no leader, or 0 if it has one.
	Leaderless func() time.Duration
	Others     func() []task.NodeID // returns all voters except this node
	Caller     transport.Caller
	Name       func(task.NodeID) string
	Ledger     Ledger

	mu     sync.Mutex
	silent map[task.NodeID]time.Duration // when each voter became unreachable (Clock.Awake)
	told   string

	hadLeader  bool // this node has known a leader since its start
	standstill standstill
}

// Run pings the other voters while there is no leader, until ctx ends.
func (o *Outage) Run(ctx context.Context) error {
	for async.Tick(ctx, o.Clock, outageEvery) {
		o.check(ctx)
	}
	return nil
}

func (o *Outage) check(ctx context.Context) {
	if o.Leaderless() < outageAfter {
		o.over()
		return
	}
	o.look(ctx)
}

// Away returns how long a voter has been unreachable. It returns 0 if the voter responds or the cluster has a leader.
func (o *Outage) Away(id task.NodeID) time.Duration {
	if o.Leaderless() == 0 { // Run forgets the outage only at its next tick
		return 0
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	since, is := o.silent[id]
	if !is {
		return 0
	}
	return max(o.Clock.Awake()-since, time.Millisecond)
}

func (o *Outage) over() {
	hasLeader := o.Leaderless() == 0
	o.mu.Lock()
	defer o.mu.Unlock()
	o.hadLeader = o.hadLeader || hasLeader
	o.reviewStandstill()
	if o.told != "" {
		o.Log.Info("a leader is known again")
	}
	o.silent, o.told = nil, ""
}

func (o *Outage) look(ctx context.Context) {
	voters := o.Others()
	replies := transport.PingAll(ctx, o.Caller, o.Clock, pingTimeout, voters)
	o.mu.Lock()
	defer o.mu.Unlock()
	before := o.silent
	o.silent = map[task.NodeID]time.Duration{}
	var names []string
	for _, id := range voters {
		if replies[id] != nil {
			continue
		}
		since, known := before[id]
		if !known {
			since = o.Clock.Awake() - o.Leaderless()
		}
		o.silent[id] = since
		names = append(names, o.Name(id))
	}
	if len(names) > 0 {
		o.noteStandstill()
	}
	if missing := cmp.Or(strings.Join(names, ", "), "none"); missing != o.told {
		o.told = missing
		o.Log.Warn("this cluster has no leader, so no job or schedule can start", "for", o.Leaderless().Round(time.Second).String(), "silent", o.told,
			"help", "wake the silent machines; if that does not help: lanjobs doctor")
	}
}
