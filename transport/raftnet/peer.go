package raftnet

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// lateAfter is when an answer is late. It leaves time to act before the leader's lease ends.
	lateAfter = 150 * time.Millisecond
	// slowFor is how long a link counts as slow after a late answer or a large request.
	slowFor = time.Minute
)

// peer is what the sender of Raft's requests knows about one receiver and the link to it. Times are those of Clock.Awake.
type peer struct {
	comparedIn atomic.Uint64 // the term in which its history was found to fit; 0 if it must be compared (witness.go)

	mu        sync.Mutex
	heard     time.Duration // when the peer last answered, or took a piece of a large request
	slowUntil time.Duration
	idle      *idleState // of the latest pipeline
	snapshot  *stream    // of the latest snapshot
	beat      *beat      // a heartbeat that is still under way, although Raft has been given an answer
}

// beat is one heartbeat. resp and err are set when done is closed.
type beat struct {
	term uint64
	done chan struct{}
	resp raft.AppendEntriesResponse
	err  error
}

// hear records a sign of life, and whether it shows that the link is slow.
func (p *peer) hear(now time.Duration, slow bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.heard = now
	if slow {
		p.slowUntil = now + slowFor
	}
}

func (p *peer) silence(now time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return now - p.heard
}

// excused reports whether a missing answer is probably the fault of a slow link.
func (p *peer) excused(now time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return now < p.slowUntil && now-p.heard < Timeout
}

// awaitIdleEnd returns when the follower needs a heartbeat.
func (p *peer) awaitIdleEnd() {
	p.mu.Lock()
	idle := p.idle
	p.mu.Unlock()
	if idle != nil {
		idle.wait()
	}
}

func (p *peer) endIdle() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.idle != nil {
		p.idle.end()
	}
}

func (p *peer) setIdle(idle *idleState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = idle
}

// swapBeat stores the heartbeat that is under way, and returns the one that was stored. Both may be nil.
func (p *peer) swapBeat(b *beat) (old *beat) {
	p.mu.Lock()
	defer p.mu.Unlock()
	old, p.beat = p.beat, b
	return old
}

// beginSnapshot ends the transfer of an earlier snapshot. Raft lets it go on after its term, beside the new one, and the follower would
// refuse it in the end.
func (p *peer) beginSnapshot(s *stream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.snapshot != nil {
		p.snapshot.abort()
	}
	p.snapshot = s
}
