package worker

import (
	"maps"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// granter is a minimal fake leader. A lease ends one TTL after its grant or renewal, and fences come from one counter. It follows
// the contracts of package transport and shares no code with package fsm.
type granter struct {
	rate float64 // speed of the cluster clock
	cut  float64 // factor on the lease duration; a value below 1 expires leases too early

	mu      sync.Mutex
	origin  time.Time
	down    bool
	downAt  time.Time
	unled   time.Duration
	specs   map[task.JobID]*task.Spec
	shards  []*gshard
	nodes   map[task.NodeID]*gnode
	asleep  []*transport.SleepRequest // the nodes that have announced a sleep
	slept   task.Millis               // the sleep durations that registrations reported
	last    task.Fence
	reports map[task.Fence]int // number of accepted reports per lease, including duplicates
	stale   int                // refused reports
	orders  map[task.Fence][]transport.StopOrder

	wantsFiles bool // of cancelled attempts
	keptFiles  []task.File

	expired []task.Fence
	freed   []task.Fence // leases that a registration has freed
	renews  int          // number of renewal requests
	took    int          // round-trip time in milliseconds that the last renewal request reported
	reportN int          // number of report requests
	polls   int
	regs    int
	early   int                              // report requests that a node sent before it had registered
	answer  func(task.Report) (string, bool) // overrides the response code for a report
	onGrant func(*gshard)
	onWrite func(task.Fence, string)
	onRange func(transport.RangeRequest)
}

type gshard struct {
	ref     task.ShardRef
	state   task.ShardState
	fence   task.Fence
	node    task.NodeID
	due     task.Instant
	safe    task.Instant // the time of the grant or of the last checkpoint
	tries   int
	ready   task.Instant
	last    *task.Checkpoint
	ends    []task.End
	granted time.Time
}

type gnode struct {
	incarnation uint64
	slots       int
	park        *park
}

type park struct {
	want  int
	from  time.Time
	reply chan struct{} // closed when the poll should be answered
}

func newGranter() *granter {
	return &granter{rate: 1, cut: 1, origin: time.Now(), specs: map[task.JobID]*task.Spec{}, nodes: map[task.NodeID]*gnode{},
		reports: map[task.Fence]int{}, orders: map[task.Fence][]transport.StopOrder{}}
}

// job adds a job of one stage.
func (g *granter) job(id task.JobID, shards int, lease task.LeaseTerms) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.specs[id] = &task.Spec{Name: string(id), Stages: []task.StageSpec{{Name: task.DefaultStage, Shards: shards, Lease: lease}}}
	for i := range shards {
		g.shards = append(g.shards, &gshard{ref: task.ShardRef{Job: id, Shard: i}})
	}
	g.serve()
}

func (g *granter) clock() task.Instant {
	unled := g.unled
	if g.down {
		unled += time.Since(g.downAt)
	}
	return task.Instant(float64(task.MillisOf(time.Since(g.origin)-unled)) * g.rate)
}

// setDown makes the leader unavailable, or elects a new one.
func (g *granter) setDown(down bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if down == g.down {
		return
	}
	if down {
		g.downAt = time.Now()
		for _, n := range g.nodes {
			g.wakePark(n)
		}
	} else {
		g.unled += time.Since(g.downAt)
	}
	g.down = down
}

// tend expires the leases that are due. Tests call it in a loop.
func (g *granter) tend() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.down {
		return
	}
	now := g.clock()
	for _, s := range g.shards {
		if s.state.Leased() && s.due <= now {
			g.expired = append(g.expired, s.fence)
			g.end(s, task.EndLeaseExpired, task.ShardPending)
		}
	}
	g.serve()
}

func (g *granter) end(s *gshard, e task.End, to task.ShardState) {
	s.state, s.node = to, ""
	s.ends = append(s.ends, e)
	delete(g.orders, s.fence)
}

func (g *granter) held(id task.NodeID) (out []*gshard) {
	for _, s := range g.shards {
		if s.node == id {
			out = append(out, s)
		}
	}
	return out
}

// serve grants shards to nodes with a waiting long poll, and answers the polls that have news. Callers hold mu.
func (g *granter) serve() {
	if g.down {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(g.nodes)) {
		n := g.nodes[id]
		if n.park == nil {
			continue
		}
		news := false
		room := min(n.park.want, n.slots-len(g.held(id)))
		for _, s := range g.shards {
			if room <= 0 {
				break
			}
			if s.state == task.ShardPending && s.ready <= g.clock() {
				g.grant(s, id)
				room--
				news = true
			}
		}
		for _, s := range g.held(id) {
			news = news || len(g.orders[s.fence]) > 0
		}
		if news {
			g.wakePark(n)
		}
	}
}

func (g *granter) wakePark(n *gnode) {
	if n.park != nil {
		close(n.park.reply)
		n.park = nil
	}
}

func (g *granter) grant(s *gshard, id task.NodeID) {
	g.last++
	first := g.specs[s.ref.Job].Stages[0].Lease.FirstTTL()
	s.fence, s.node, s.state, s.granted = g.last, id, task.ShardAssigned, time.Now()
	s.due = g.clock().Add(task.Millis(float64(first) * g.cut))
	s.safe = g.clock()
	s.tries++
	if g.onGrant != nil {
		g.onGrant(s)
	}
}

func (g *granter) find(t task.Fence) *gshard {
	for _, s := range g.shards {
		if s.fence == t && s.state.Leased() {
			return s
		}
	}
	return nil
}

// order tells the holder of a shard to stop.
func (g *granter) order(shard int, reason task.StopReason, grace task.Millis) {
	g.mu.Lock()
	defer g.mu.Unlock()
	t := g.shards[shard].fence
	g.orders[t] = append(g.orders[t], transport.StopOrder{Fence: t, Reason: reason, Grace: grace})
	g.serve()
}

// tally counts shards by state.
func (g *granter) tally() (n [task.ShardStates]int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range g.shards {
		n[s.state]++
	}
	return n
}

// see reads a counter under the lock.
func (g *granter) see(n *int) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return *n
}

// look calls f with the mutex held.
func (g *granter) look(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f()
}
