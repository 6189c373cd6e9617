package raftnet

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// A leader that has written nothing for restAfter offers each follower a rest. A follower that accepts gets a request only every few seconds,
// and waits that much longer before it gives up on the leader. Older versions ignore the offer, and get their requests as always.
//
// Offer and acceptance use fields that Raft ignores: Leader in a request that has an address in its header, and NoRetryBackoff in a
// successful response.
const (
	// restAfter is twice the longest time between two entries while a lease exists, so a cluster never rests while a task runs.
	restAfter = 10 * time.Second
	// A stand-by starts no election, so it needs fewer requests.
	restEveryVoter   = time.Second
	restEveryStandBy = 4 * time.Second
	restOffer        = "rest"
	// restTimeout replaces Raft's own timeouts during a rest, so that their timers do not wake the machine.
	restTimeout = time.Hour
)

// restEvery returns the time between two requests to a resting follower. Both sides get the same answer, because their logs are equal.
func (t *Transport) restEvery(follower task.NodeID) time.Duration {
	if t.guard.Load().votes(follower) {
		return restEveryVoter
	}
	return restEveryStandBy
}

// offerIn returns the field of a request that carries the offer.
func offerIn(req *raft.AppendEntriesRequest) *[]byte {
	//lint:ignore SA1019 Raft reads this field only if the header has no address, so it is free.
	return &req.Leader
}

func offersRest(req *raft.AppendEntriesRequest) bool { return string(*offerIn(req)) == restOffer }

func acceptsRest(resp *raft.AppendEntriesResponse) bool { return resp.Success && resp.NoRetryBackoff }

// Resume ends the rest of all followers, so that Raft's next requests go out at once.
func (l *Layer) Resume() {
	if t := l.running.Load(); t != nil {
		t.resume()
	}
}

func (t *Transport) resume() {
	t.resumedAt.Store(int64(t.layer.Clock.Awake()))
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.peers {
		p.endIdle()
	}
}

// mayRest reports whether this node, as the leader, offers a rest.
func (t *Transport) mayRest() bool {
	return t.rest.allowed() && t.layer.Clock.Awake()-time.Duration(t.resumedAt.Load()) >= restAfter
}

// AllowRest lets this node offer and accept rests. r must write its log through WatchLog. Call it once, before Close.
func (t *Transport) AllowRest(r *raft.Raft) {
	t.rest.raft.Store(r)
	t.wg.Go(func() {
		for async.Wait(t.closed, t.rest.began) {
			t.watchRest()
		}
	})
}

// watchRest returns when a rest has ended. It ends the rest itself if the leader falls silent.
func (t *Transport) watchRest() {
	for {
		left := t.rest.endIfOverdue(t.layer.Clock.Awake())
		if left <= 0 || !async.WaitFor(t.closed, t.layer.Clock, left, t.rest.extended) {
			return
		}
	}
}

// beginOrEndRest acts on a request that Raft has accepted. After a refused request the rest must go on: Raft has not counted it as contact,
// and would start an election at once.
func (t *Transport) beginOrEndRest(from task.NodeID, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) {
	if offersRest(req) && t.rest.allowed() {
		resp.NoRetryBackoff = t.rest.extend(t.layer.Self, from, t.layer.Clock.Awake()+t.restEvery(t.layer.Self))
	} else {
		t.rest.end()
	}
}

// rest is the follower's side of a rest. It suspends Raft's timeouts, and restores them when the rest ends. Raft then looks at once when it
// has last heard of the leader, and starts an election if that is too long ago.
type rest struct {
	raft     atomic.Pointer[raft.Raft]   // nil until AllowRest is called
	held     atomic.Pointer[raft.Config] // the usual configuration while Raft is held (Transport.Hold); no rest begins then
	began    chan struct{}               // signals the beginning of a rest
	extended chan struct{}               // signals that until has moved

	mu                  sync.Mutex
	until               time.Duration // when the leader counts as silent, by Clock.Awake; 0 outside a rest
	heartbeat, election time.Duration // the timeouts to restore
}

func newRest() *rest {
	return &rest{began: make(chan struct{}, 1), extended: make(chan struct{}, 1)}
}

func (r *rest) allowed() bool { return r.raft.Load() != nil && r.held.Load() == nil }

// extend begins a rest or lets it go on. next is when the leader should send again. It reports whether this node rests.
func (r *rest) extend(self, leader task.NodeID, next time.Duration) bool {
	library := r.raft.Load()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.until == 0 {
		usual := library.ReloadableConfig()
		if setTimeouts(library, restTimeout, restTimeout) != nil {
			return false
		}
		r.heartbeat, r.election = usual.HeartbeatTimeout, usual.ElectionTimeout
		async.Wake(r.began)
	}
	// The voters give up one after another. At the same moment they would split their votes.
	turn := time.Duration(votersBefore(library, self, leader)) * r.heartbeat / 5
	r.until = next + r.heartbeat + turn
	async.Wake(r.extended)
	return true
}

// votersBefore counts the voters other than the leader whose id is lower than self.
func votersBefore(library *raft.Raft, self, leader task.NodeID) (count int) {
	for _, s := range library.GetConfiguration().Configuration().Servers {
		id := task.NodeID(s.ID)
		if s.Suffrage == raft.Voter && id != leader && id < self {
			count++
		}
	}
	return count
}

// endIfOverdue returns how long the rest may still last. If that is not positive, the rest has ended.
func (r *rest) endIfOverdue(now time.Duration) (left time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	left = r.until - now
	if left <= 0 {
		r.endLocked()
	}
	return left
}

func (r *rest) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.endLocked()
}

func (r *rest) endLocked() {
	if r.until != 0 {
		r.until = 0
		_ = setTimeouts(r.raft.Load(), r.heartbeat, r.election) // Raft has accepted these values before
	}
}

func setTimeouts(library *raft.Raft, heartbeat, election time.Duration) error {
	cfg := library.ReloadableConfig()
	cfg.HeartbeatTimeout, cfg.ElectionTimeout = heartbeat, election
	return library.ReloadConfig(cfg)
}
