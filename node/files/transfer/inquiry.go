package transfer

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// The first wave of askInWaves has firstWave machines, and each further one has waveGrowth times as many.
const (
	firstWave  = 4
	waveGrowth = 4
)

// holdings maps each machine that responded to the set of files that it stores.
type holdings map[task.NodeID]map[task.Sum]bool

// of returns the machines that have a file.
func (h holdings) of(sum task.Sum) []task.NodeID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(h)), func(id task.NodeID) bool { return !h[id][sum] })
}

// lacksAnswersOf returns the given machines that have not responded.
func (h holdings) lacksAnswersOf(machines []task.NodeID) []task.NodeID {
	return slices.DeleteFunc(slices.Clone(machines), func(id task.NodeID) bool { return h[id] != nil })
}

// inquiry asks machines which of the requested files they store, each machine once. An answer counts even if it comes after its wave.
type inquiry struct {
	*cluster
	request transport.HaveRequest
	members map[task.NodeID]bool
	except  []task.NodeID                 // their copies do not count as found
	asked   map[task.NodeID]chan struct{} // closed when the call has ended
	calls   sync.WaitGroup
	cancel  context.CancelFunc

	mu      sync.Mutex // not needed after end
	enough  func(*inquiry) bool
	found   holdings
	busy    map[task.NodeID]bool
	peers   map[task.NodeID][]task.NodeID
	wanted  map[task.Sum]bool // the files that are not found yet
	holders []task.NodeID     // the first machine to confirm each of the wanted files
}

// inquire begins an inquiry. Its methods take the returned context, which ends when the answers are enough. The caller must call end.
func (c *cluster) inquire(ctx context.Context, q transport.HaveRequest) (context.Context, *inquiry) {
	ctx, cancel := context.WithCancel(ctx)
	return ctx, &inquiry{cluster: c, request: q, members: setOf(c.Others()), asked: map[task.NodeID]chan struct{}{}, cancel: cancel,
		found: holdings{}, busy: map[task.NodeID]bool{}, peers: map[task.NodeID][]task.NodeID{}}
}

// survey asks several machines in parallel which of the given files they store. It returns early once the optional callback enough returns
// true.
func (c *cluster) survey(ctx context.Context, machines []task.NodeID, q transport.HaveRequest, enough func(holdings) bool) holdings {
	ctx, in := c.inquire(ctx, q)
	if enough != nil {
		in.stopWhen(func(in *inquiry) bool { return enough(in.found) })
	}
	in.start(ctx, machines)
	in.calls.Wait()
	in.end()
	return in.found
}

// want says which files are to be found, and on which machines they do not count. Call it before any machine is asked.
func (in *inquiry) want(sums []task.Sum, except []task.NodeID) {
	in.wanted = setOf(sums)
	in.except = except
}

// stopWhen sets the condition at which the answers are enough. It is called with in.mu held.
func (in *inquiry) stopWhen(enough func(*inquiry) bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.enough = enough
	if enough(in) {
		in.cancel()
	}
}

func hasFoundAll(in *inquiry) bool { return len(in.wanted) == 0 }

// start asks each given machine that is another member and has not been asked.
func (in *inquiry) start(ctx context.Context, machines []task.NodeID) {
	if ctx.Err() != nil {
		return
	}
	limit := askTimeout
	if in.request.Check {
		limit = time.Hour
	}
	for _, id := range machines {
		if !in.members[id] || in.asked[id] != nil {
			continue
		}
		ended := make(chan struct{})
		in.asked[id] = ended
		in.calls.Go(func() {
			defer close(ended)
			ctx, cancel := transport.WithStallTimeout(ctx, in.Clock, limit)
			defer cancel()
			var reply transport.HaveReply
			if in.Caller.Call(ctx, id, transport.MethodHave, &in.request, &reply) == nil {
				in.add(id, &reply)
			}
		})
	}
}

// add records the answer of a machine.
func (in *inquiry) add(id task.NodeID, reply *transport.HaveReply) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.found[id] = setOf(reply.Sums)
	in.busy[id] = reply.Busy
	in.peers[id] = reply.Peers
	before := len(in.wanted)
	if !slices.Contains(in.except, id) {
		for _, sum := range reply.Sums {
			delete(in.wanted, sum)
		}
	}
	if len(in.wanted) < before {
		in.holders = append(in.holders, id)
	}
	if in.enough != nil && in.enough(in) {
		in.cancel()
	}
}

// ask asks some machines, and waits a limited time for their answers. Those that gossip has lost get only a head start.
func (in *inquiry) ask(ctx context.Context, machines []task.NodeID, patience time.Duration) {
	if ctx.Err() != nil {
		return
	}
	in.start(ctx, machines)
	began := in.Clock.Awake()
	in.await(ctx, machines, headStart)
	alive, _ := in.byGossip(machines)
	in.await(ctx, alive, patience-(in.Clock.Awake()-began))
}

// askInWaves asks ever more of some machines at a time, in their order.
func (in *inquiry) askInWaves(ctx context.Context, machines []task.NodeID, patience time.Duration) {
	for size := firstWave; len(machines) > 0; size *= waveGrowth {
		wave := machines[:min(size, len(machines))]
		machines = machines[len(wave):]
		in.ask(ctx, wave, patience)
	}
}

// await waits a limited time until the calls to some machines have ended.
func (in *inquiry) await(ctx context.Context, machines []task.NodeID, limit time.Duration) {
	timer := in.Clock.NewTimer(limit)
	defer timer.Stop()
	for _, id := range machines {
		if in.asked[id] == nil {
			continue
		}
		select {
		case <-in.asked[id]:
		case <-timer.C():
			return
		case <-ctx.Done():
			return
		}
	}
}

// byGossip sorts machines into those that gossip finds and those that it has lost. The latter may still answer: a firewall can block gossip.
func (in *inquiry) byGossip(machines []task.NodeID) (alive, lost []task.NodeID) {
	answering := setOf(in.Answering())
	for _, id := range machines {
		if answering[id] {
			alive = append(alive, id)
		} else {
			lost = append(lost, id)
		}
	}
	return alive, lost
}

// missing returns the wanted files that are not found yet.
func (in *inquiry) missing() []task.Sum {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Sorted(maps.Keys(in.wanted))
}

// end cancels the calls that are still open, and waits for them.
func (in *inquiry) end() {
	in.cancel()
	in.calls.Wait()
}
