package voters

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/transport"
)

const (
	// outageAfter is how long an election may take before the voters are asked one by one.
	outageAfter = 10 * time.Second
	outageEvery = 5 * time.Second
)

// Outage finds out, while nobody leads, which voters are missing and since when. Gossip does not know it: it also hears machines whose Raft
// has ended.
type Outage struct {
	Clock task.Clock
	Log   *slog.Logger
	// Leaderless returns for how long no leader has been known, 0 while there is one.
	Leaderless func() time.Duration
	Others     func() []task.NodeID // the other voters
	Ask        func(context.Context, task.NodeID) error
	Name       func(task.NodeID) string

	mu     sync.Mutex
	silent map[task.NodeID]time.Duration // Awake() since which a voter does not answer
	told   string
}

// Run pings the other voters while there is no leader, until ctx ends.
func (o *Outage) Run(ctx context.Context) error {
	for bell.Sleep(ctx, o.Clock, outageEvery) {
		if o.Leaderless() < outageAfter {
			o.over()
			continue
		}
		o.look(ctx)
	}
	return nil
}

// Away returns for how long a voter has not answered; 0 if it does, or if somebody leads.
func (o *Outage) Away(id task.NodeID) time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	since, is := o.silent[id]
	if !is {
		return 0
	}
	return max(o.Clock.Awake()-since, time.Millisecond)
}

func (o *Outage) over() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.told != "" {
		o.Log.Info("a leader is known again")
	}
	o.silent, o.told = nil, ""
}

func (o *Outage) look(ctx context.Context) {
	ctx, cancel := transport.WithTimeout(ctx, o.Clock, pingTimeout)
	defer cancel()
	voters := o.Others()
	answers := make([]error, len(voters))
	var asked sync.WaitGroup
	for i, id := range voters {
		asked.Go(func() { answers[i] = o.Ask(ctx, id) })
	}
	asked.Wait()
	o.mu.Lock()
	defer o.mu.Unlock()
	before := o.silent
	o.silent = map[task.NodeID]time.Duration{}
	var names []string
	for i, id := range voters {
		if answers[i] == nil {
			continue
		}
		since, known := before[id]
		if !known {
			since = o.Clock.Awake() - o.Leaderless()
		}
		o.silent[id] = since
		names = append(names, o.Name(id))
	}
	if missing := cmp.Or(strings.Join(names, ", "), "none"); missing != o.told {
		o.told = missing
		o.Log.Warn("nobody leads this cluster, so no job or schedule can start", "for", o.Leaderless().Round(time.Second).String(), "silent", o.told,
			"help", "wake the silent machines; if they are lost for good: lanjobs help lost-quorum, then lanjobs recover")
	}
}
