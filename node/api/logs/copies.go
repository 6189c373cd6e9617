package logs

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"lanjobs/node/api/view"
	"lanjobs/node/leader/copies"
	"lanjobs/task"
	"lanjobs/transport"
)

// askAllEvery is how often all members of a large cluster are asked for the same log. A reader that waits for it asks several times a second.
const askAllEvery = 10 * time.Second

// lacksNothing reports whether no other copy of a log can give a better reply: this copy is complete, or has more output after the reply.
func lacksNothing(c *transport.LogReply) bool { return c.Ended || !c.Done }

// askForCopies asks the machines that probably have a log, and the others only if no reply suffices. Then it calls use with each reply that
// arrived in time, in the order of the members.
func (h *Reader) askForCopies(ctx context.Context, r *transport.LogRequest, p *Place, suffices func(task.NodeID, *transport.LogReply) bool,
	use func(task.NodeID, *transport.LogReply)) {
	members := h.Peers.Members()
	likely := slices.Concat([]task.NodeID{r.Node}, p.near, h.seen.keepersOf(r.Node))
	isSmall := len(members) <= 1+copies.MaxNear
	var first, rest []view.Member
	for _, m := range members {
		if isSmall || slices.Contains(likely, m.ID) {
			first = append(first, m)
		} else {
			rest = append(rest, m)
		}
	}
	replies := h.askEach(ctx, r, first)
	isSettled := slices.ContainsFunc(first, func(m view.Member) bool { return replies[m.ID] != nil && suffices(m.ID, replies[m.ID]) })
	if !isSettled && len(rest) > 0 && h.seen.isDue(r.Execution, p.live, h.Clock.Awake()) {
		far := h.askEach(ctx, r, rest)
		maps.Copy(replies, far)
		if ctx.Err() == nil {
			h.seen.add(r, slices.Collect(maps.Keys(far)), h.Clock.Awake())
		}
	}
	for _, m := range members {
		if reply := replies[m.ID]; reply != nil {
			use(m.ID, reply)
		}
	}
}

// askEach sends a request to some members in parallel, and returns the replies that arrive in time.
func (h *Reader) askEach(ctx context.Context, r *transport.LogRequest, members []view.Member) map[task.NodeID]*transport.LogReply {
	replies := map[task.NodeID]*transport.LogReply{}
	var mu sync.Mutex
	var calls sync.WaitGroup
	for _, m := range members {
		calls.Go(func() {
			timeout := patience(r, CopyWait)
			if m.Away > 0 {
				timeout = awayWait
			}
			ctx, cancel := transport.WithStallTimeout(ctx, h.Clock, timeout)
			defer cancel()
			reply, err := h.ask(ctx, m.ID, r)
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			replies[m.ID] = reply
		})
	}
	calls.Wait()
	return replies
}

// copyNotes remembers for which logs all members were asked, and which members had a copy.
type copyNotes struct {
	mu      sync.Mutex
	keepers map[task.NodeID][]task.NodeID      // for each machine, those that had copies of its logs, the latest first
	asked   map[task.ExecutionID]time.Duration // when, by Clock.Awake; only the recent ones

	nextForRunning time.Duration
}

func (c *copyNotes) keepersOf(host task.NodeID) []task.NodeID {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.keepers[host]
}

// isDue reports whether all members may be asked now for the log of an attempt. Each ended attempt allows that once in askAllEvery. All
// running attempts together allow it only once in that time: a copy has only the beginning of a running log, and in a large cluster under
// load, hundreds of attempts run on machines that answer late.
func (c *copyNotes) isDue(x task.ExecutionID, isRunning bool, now time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.asked, func(_ task.ExecutionID, at time.Duration) bool { return now-at >= askAllEvery })
	if isRunning {
		isDue := now >= c.nextForRunning
		if isDue {
			c.nextForRunning = now + askAllEvery
		}
		return isDue
	}
	_, isRecent := c.asked[x]
	return !isRecent
}

// add records that all members were asked for a log. keepers are those that had a copy.
func (c *copyNotes) add(r *transport.LogRequest, keepers []task.NodeID, now time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.asked == nil {
		c.keepers = map[task.NodeID][]task.NodeID{}
		c.asked = map[task.ExecutionID]time.Duration{}
	}
	c.asked[r.Execution] = now
	for _, id := range c.keepers[r.Node] {
		if !slices.Contains(keepers, id) {
			keepers = append(keepers, id)
		}
	}
	c.keepers[r.Node] = keepers
}
