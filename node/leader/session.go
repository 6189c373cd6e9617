package leader

import (
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/plan"
	"lanjobs/task"
	"lanjobs/transport"
)

// poll is the parked request of a node for work. It is answered once.
type poll struct {
	node     task.NodeID
	want     int
	granting bool // grants for it are in flight
	reply    chan *transport.PollReply
}

// session is what a term knows of one node. Nothing of it is replicated.
type session struct {
	poll   *poll
	heard  time.Duration // Awake() of its last call in this term
	polled time.Duration // Awake() at which its last poll ended
	ever   bool          // it was heard in this term
	load   task.Load
	orders map[task.Token]time.Duration // active stop orders, and when they were sent
	specs  map[string]bool              // digests of the specs sent
}

// endPoll notes that the node has no parked poll any more.
func (n *session) endPoll(now time.Duration) { n.poll, n.polled = nil, now }

// quietAt returns when a node without a parked poll counts as quiet.
func (n *session) quietAt() time.Duration { return max(n.heard, n.polled) + plan.QuietAfter }

// Seen is what status pages show of a node.
type Seen struct {
	Ago  time.Duration
	Load task.Load
}

// lateGrant is how long a poll whose time is over waits for grants that are already being committed for it.
const lateGrant = 2 * time.Second

// sessions is what a term knows of all nodes.
type sessions struct {
	cfg     Config
	nudge   func()
	started time.Duration

	mu       sync.Mutex // guards all below
	closed   bool
	nodes    map[task.NodeID]*session
	progress map[task.Token]string
}

func newSessions(cfg Config, nudge func()) *sessions {
	return &sessions{cfg: cfg, nudge: nudge, started: cfg.Clock.Awake(), nodes: map[task.NodeID]*session{}, progress: map[task.Token]string{}}
}

// touch notes that a node has called.
func (s *sessions) touch(id task.NodeID, load task.Load) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.session(id)
	n.heard, n.load, n.ever = s.cfg.Clock.Awake(), load, true
}

// session returns the session of a node and makes it if it is new. Callers hold mu.
func (s *sessions) session(id task.NodeID) *session {
	n := s.nodes[id]
	if n == nil {
		n = &session{specs: map[string]bool{}}
		s.nodes[id] = n
	}
	return n
}

// park stores a poll until there is work. It answers the node's previous poll with an empty reply, because the worker has abandoned it. It
// returns nil if the term is over.
func (s *sessions) park(id task.NodeID, want int) *poll {
	p := &poll{node: id, want: want, reply: make(chan *transport.PollReply, 1)}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil
	}
	n := s.session(id)
	if n.poll != nil {
		n.poll.reply <- &transport.PollReply{}
	}
	n.poll = p
	s.nudge()
	return p
}

// dismiss sends an empty reply to the parked poll of a node that takes no more work.
func (s *sessions) dismiss(id task.NodeID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := s.session(id); n.poll != nil {
		n.poll.reply <- &transport.PollReply{}
		n.endPoll(s.cfg.Clock.Awake())
	}
}

// unpark removes a poll that has timed out, and reports whether it was still unanswered. A poll with grants in flight is removed only if
// forced; the node's next poll then gets those grants.
func (s *sessions) unpark(p *poll, force bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.nodes[p.node]
	if n == nil || n.poll != p || p.granting && !force {
		return false
	}
	n.endPoll(s.cfg.Clock.Awake())
	return true
}

// answer sends assignments to a poll. Without any, all grants were refused and the poll stays parked. If the worker has asked again since,
// the newer poll gets them with MustRenew, as it was sent after the grant. specs has the JSON of each digest.
func (s *sessions) answer(p *poll, as []task.Assignment, specs map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p.granting = false
	n := s.nodes[p.node]
	if len(as) == 0 || n == nil || n.poll == nil {
		return // the next poll gets the assignments from unknownTo
	}
	if n.poll != p {
		if n.poll.granting {
			return // the next poll gets the assignments from unknownTo
		}
		for i := range as {
			as[i].MustRenew = true
		}
	}
	n.poll.reply <- &transport.PollReply{Assignments: as, Specs: n.unsent(as, specs)}
	n.endPoll(s.cfg.Clock.Awake())
}

// Bounds of the specs that go with assignments; the worker asks for any other.
const (
	maxSentSpec  = 64 << 10 // bytes of one
	maxSentSpecs = 1 << 20  // bytes in one answer
	maxKnownSent = 1000     // digests remembered per node
)

// unsent picks the specs of assignments that were not sent to the node before, and notes them as sent. If the answer is lost, or the node
// has dropped a spec, the node asks for it.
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

// restarted forgets which specs a node has: it has registered again and may have lost them.
func (s *sessions) restarted(id task.NodeID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.session(id).specs)
}

// granting marks polls for which grants are being committed.
func (s *sessions) granting(polls map[task.NodeID]*poll) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range polls {
		p.granting = true
	}
}

// release clears the granting mark of polls after their batch has failed.
func (s *sessions) release(polls map[task.NodeID]*poll) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range polls {
		p.granting = false
	}
}

// offers returns how much work each node asks for, and the parked polls.
func (s *sessions) offers() (map[task.NodeID]plan.Presence, map[task.NodeID]*poll) {
	s.mu.Lock()
	defer s.mu.Unlock()
	out, polls := make(map[task.NodeID]plan.Presence, len(s.nodes)), make(map[task.NodeID]*poll, len(s.nodes))
	for id, n := range s.nodes {
		p := plan.Presence{Heard: n.ever, Load: n.load, Quiet: n.poll == nil && s.cfg.Clock.Awake() >= n.quietAt()}
		if n.poll != nil && !n.poll.granting {
			p.Want = n.poll.want
			polls[id] = n.poll
		}
		out[id] = p
	}
	return out, polls
}

// judge notes which nodes are silent: not heard for the registration TTL, counted from the start of the term at the earliest.
func (s *sessions) judge(st *fsm.State, presence map[task.NodeID]plan.Presence) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.cfg.Clock.Awake()
	for _, n := range st.Nodes.All() {
		id := n.Info.ID
		p := presence[id]
		p.Silent = now-s.lastHeard(id) >= plan.RegistrationTTL.Duration()
		presence[id] = p
	}
}

func (s *sessions) lastHeard(id task.NodeID) time.Duration {
	if n := s.nodes[id]; n != nil && n.ever {
		return n.heard
	}
	return s.started
}

// untilSilent returns how long it takes until the next node that the ledger has as online may count as silent or quiet.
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
		if left := n.quietAt() - now; n.poll == nil && left > -time.Second { // it may have passed just after the last plan
			wait = min(wait, max(left, time.Second))
		}
	}
	return wait
}

// close answers every parked poll, as the term is over.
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
	if n == nil || !n.ever {
		return Seen{}, false
	}
	return Seen{Ago: s.cfg.Clock.Awake() - n.heard, Load: n.load}, true
}

func (s *sessions) setProgress(tok task.Token, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.progress) > 10_000 { // drop stale texts; running tasks send theirs again
		clear(s.progress)
	}
	s.progress[tok] = text
}

func (s *sessions) progressOf(tok task.Token) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.progress[tok]
}
