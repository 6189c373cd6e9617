package leader

import (
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/transport"
)

// poll is a worker's long-poll request for work. It gets exactly one reply.
type poll struct {
	node     task.NodeID
	want     int
	granting bool // true while new leases for this worker are being committed
	reply    chan *transport.PollReply
}

// session is the leader's in-memory state for one worker. It is not replicated. Its times are monotonic (Clock.Awake).
type session struct {
	poll    *poll
	heard   time.Duration // when the node's last heartbeat arrived
	polled  time.Duration // when the node's last request for work ended, or it last registered or freed a slot
	worked  time.Duration // when the node last reported the end of a task; 0 if it has not
	ever    bool          // true once this leader has received a heartbeat from the node
	tooOld  bool          // true once this leader has refused the node for its version
	frozen  bool          // what the node's last request for work has said (transport.PollRequest.Frozen)
	refusal string        // see Seen.Refusal
	load    task.Load
	orders  map[task.Fence]sentOrder // the last order to stop each attempt, by fence
	limits  sentLimits
	specs   map[string]bool // digests of the job specs that were already sent to the node
}

// reply answers the node's waiting request for work, if there is one.
func (n *session) reply(r *transport.PollReply, now time.Duration) {
	if n.poll != nil {
		n.poll.reply <- r
		n.poll, n.polled = nil, now
	}
}

// quietAt returns when the leader stops expecting a node to ask for more work.
func (n *session) quietAt() time.Duration { return max(n.heard, n.polled) + plan.QuietAfter }

// Seen holds the age of a node's last heartbeat and the load that it reported.
type Seen struct {
	Ago     time.Duration
	Load    task.Load
	Frozen  bool   // the machine runs, but is stopped again and again without notice
	Refusal string // tells people why its registration was refused; "" if it was not, or if a heartbeat has come since
}

// lateGrant is how much longer a worker's timed-out request for work waits if new leases for that worker are being committed.
const lateGrant = 2 * time.Second

// sessions holds the leader's in-memory state for all workers.
type sessions struct {
	cfg     Config
	started time.Duration

	mu       sync.Mutex // guards the following fields
	closed   bool
	nodes    map[task.NodeID]*session
	progress map[task.Fence]string
}

func newSessions(cfg Config) *sessions {
	return &sessions{cfg: cfg, started: cfg.Clock.Awake(), nodes: map[task.NodeID]*session{}, progress: map[task.Fence]string{}}
}

// touch records a heartbeat from a node.
func (s *sessions) touch(id task.NodeID, load task.Load) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.session(id)
	n.heard = s.cfg.Clock.Awake()
	n.load = load
	n.ever = true
	n.refusal = ""
}

// welcome records the heartbeat of a node that registers, and expects its request for work.
func (s *sessions) welcome(id task.NodeID, load task.Load) {
	s.touch(id, load)
	s.expectPoll(id)
}

// noteFrozen records whether a node says that it is frozen.
func (s *sessions) noteFrozen(id task.NodeID, frozen bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.session(id).frozen = frozen
}

// noteRefusal records why a node may not register.
func (s *sessions) noteRefusal(id task.NodeID, why string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.session(id).refusal = why
}

// expectPoll records that a node has registered or freed a slot. It must not seem gone in the moment before it asks for work.
func (s *sessions) expectPoll(id task.NodeID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.session(id).polled = s.cfg.Clock.Awake()
}

// refuse records that a node was refused for its version, and reports whether that is the first time.
func (s *sessions) refuse(id task.NodeID) (first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.session(id)
	first = !n.tooOld
	n.tooOld = true
	return first
}

// session returns a node's session, and creates it if necessary. The caller must hold s.mu.
func (s *sessions) session(id task.NodeID) *session {
	n := s.nodes[id]
	if n == nil {
		n = &session{specs: map[string]bool{}}
		s.nodes[id] = n
	}
	return n
}

// park keeps a worker's request for work open until there is work. The worker has abandoned its previous request, which gets an
// empty reply. If leadership has ended, the reply channel of the returned poll is closed.
func (s *sessions) park(id task.NodeID, want int) *poll {
	p := &poll{node: id, want: want, reply: make(chan *transport.PollReply, 1)}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		close(p.reply)
		return p
	}
	n := s.session(id)
	n.reply(&transport.PollReply{}, s.cfg.Clock.Awake())
	n.poll = p
	return p
}

// dismiss answers a node's waiting request for work with an empty reply, because the node takes no more work.
func (s *sessions) dismiss(id task.NodeID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.session(id).reply(&transport.PollReply{}, s.cfg.Clock.Awake())
}

// unpark sends an empty reply to a request for work that has timed out. While new leases for the worker are being committed, it
// does nothing unless force is true. After a forced reply, the worker's next request gets those leases.
func (s *sessions) unpark(p *poll, force bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := s.session(p.node); n.poll == p && (force || !p.granting) {
		n.reply(&transport.PollReply{}, s.cfg.Clock.Awake())
	}
}

// answer sends newly assigned shards, if there are any, to a worker that waits for work. If the worker has sent a newer request
// meanwhile, it is told to renew the leases before it starts the tasks. specs maps digests to the JSON of job specs.
func (s *sessions) answer(p *poll, as []task.Assignment, specs map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p.granting = false
	n := s.nodes[p.node]
	if len(as) == 0 || n.poll == nil {
		return // shards that were not delivered are sent when the node next asks for work
	}
	if n.poll != p {
		for i := range as {
			as[i].MustRenew = true
		}
	}
	n.reply(&transport.PollReply{Assignments: as, Specs: n.unsent(as, specs)}, s.cfg.Clock.Awake())
}

// Limits on the job specs that are sent along with assignments. The worker fetches other specs separately.
const (
	maxSentSpec  = 64 << 10 // maximum bytes of a single job spec
	maxSentSpecs = 1 << 20  // maximum bytes of all job specs in one response
	maxKnownSent = 1000     // maximum number of job specs that the leader remembers having sent to a node
)

// unsent returns the job specs of assignments that the node has not received yet, and marks them as sent. If the response is lost, the node
// fetches them separately.
func (n *session) unsent(as []task.Assignment, specs map[string]string) (out []transport.DigestedSpec) {
	room := maxSentSpecs
	for i := range as {
		digest := as[i].SpecDigest
		json := specs[digest]
		if digest == "" || n.specs[digest] || json == "" || len(json) > min(maxSentSpec, room) {
			continue
		}
		if len(n.specs) >= maxKnownSent {
			clear(n.specs)
		}
		n.specs[digest] = true
		room -= len(json)
		out = append(out, transport.DigestedSpec{Digest: digest, JSON: json})
	}
	return out
}

// restarted forgets which job specs were sent to a node, because it may have lost them in its restart.
func (s *sessions) restarted(id task.NodeID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.session(id).specs)
}

// granting records that new leases are being committed for these waiting workers.
func (s *sessions) granting(polls map[task.NodeID]*poll) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range polls {
		p.granting = true
	}
}

// offers returns the status of each worker, and the workers' waiting requests for work.
func (s *sessions) offers() (map[task.NodeID]plan.Presence, map[task.NodeID]*poll) {
	s.mu.Lock()
	defer s.mu.Unlock()
	out, polls := make(map[task.NodeID]plan.Presence, len(s.nodes)), make(map[task.NodeID]*poll, len(s.nodes))
	for id, n := range s.nodes {
		p := plan.Presence{Heard: n.ever, Load: n.load, Frozen: n.frozen, Quiet: n.poll == nil && s.cfg.Clock.Awake() >= n.quietAt()}
		if n.poll != nil && !n.poll.granting {
			p.Want = n.poll.want
			polls[id] = n.poll
		} else {
			p.Returning = n.poll != nil || s.cfg.Clock.Awake() < max(n.polled, s.started)+plan.QuietAfter
		}
		out[id] = p
	}
	return out, polls
}

// markSilent flags the nodes whose heartbeats have timed out, or that have not found this leader in time. Both timeouts start again
// when a new leader is elected.
func (s *sessions) markSilent(st *fsm.State, presence map[task.NodeID]plan.Presence) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.cfg.Clock.Awake()
	for _, n := range st.Nodes.All() {
		id := n.Info.ID
		p := presence[id]
		p.Silent = now-s.lastHeard(id) >= plan.RegistrationTTL.Duration()
		if !p.Heard {
			p.Quiet = now-s.started >= plan.QuietAfter
			p.Returning = !p.Quiet
		}
		presence[id] = p
	}
}

func (s *sessions) lastHeard(id task.NodeID) time.Duration {
	if n := s.nodes[id]; n != nil && n.ever {
		return n.heard
	}
	return s.started
}

// untilSilent returns the time until the next node's heartbeat or poll is overdue.
func (s *sessions) untilSilent(st *fsm.State) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, wait := s.cfg.Clock.Awake(), time.Hour
	for _, n := range st.Nodes.All() {
		if n.Online && n.Gone == "" {
			wait = min(wait, s.lastHeard(n.Info.ID)+plan.RegistrationTTL.Duration()-now)
		}
	}
	for _, n := range s.nodes {
		if left := n.quietAt() - now; n.poll == nil && left > -time.Second { // include a worker that has just become overdue, in case the scheduler has not noticed
			wait = min(wait, max(left, time.Second))
		}
	}
	return wait
}

// close fails the workers' waiting requests for work when leadership ends.
func (s *sessions) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, n := range s.nodes {
		if n.poll != nil {
			close(n.poll.reply)
			n.poll = nil
		}
	}
}

func (s *sessions) seen(id task.NodeID) (Seen, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.nodes[id]
	switch {
	case n == nil:
		return Seen{Ago: s.cfg.Clock.Awake() - s.started}, false
	case !n.ever:
		return Seen{Ago: s.cfg.Clock.Awake() - s.started, Refusal: n.refusal}, false
	}
	return Seen{Ago: s.cfg.Clock.Awake() - n.heard, Load: n.load, Frozen: n.frozen, Refusal: n.refusal}, true
}

func (s *sessions) setProgress(tok task.Fence, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.progress) > 10_000 { // bound the map; tasks that still run will send their progress again
		clear(s.progress)
	}
	s.progress[tok] = text
}

func (s *sessions) progressOf(tok task.Fence) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.progress[tok]
}
