package raftnet

import (
	"errors"

	"github.com/hashicorp/raft"

	"lanjobs/task"
)

// heartbeat sends a heartbeat when the follower needs one.
//
// A leader steps down if a majority has not answered for half a second, and a full or lossy link often needs longer. For a follower behind
// such a link, heartbeat therefore answers in its place, as long as it has been silent for less than Timeout. This is safe, because the
// answer confirms no entry, and "only an entry is proof" (docs/internals/laws.md). It delays no failover, because the followers count their
// own time.
func (t *Transport) heartbeat(id raft.ServerID, target raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	p, clock := t.peer(task.NodeID(id)), t.layer.Clock
	b := p.swapBeat(nil)
	if b == nil || b.term != req.Term {
		p.awaitIdleEnd()
		b = &beat{term: req.Term, done: make(chan struct{})}
		go t.sendBeat(id, target, *req, b)
	}
	late := clock.NewTimer(lateAfter)
	defer late.Stop()
	for {
		select {
		case <-b.done:
			*resp = b.resp
			return b.err
		case <-late.C():
			if p.excused(clock.Awake()) {
				p.swapBeat(b)
				*resp = raft.AppendEntriesResponse{Term: req.Term, Success: true} // a refusal during VerifyLeader would depose the leader
				return nil
			}
		}
	}
}

// sendBeat sends one heartbeat. If an unused stream turns out to be broken, it takes the next or a new one at once. Raft would pause after
// each, and its lease could run out although the follower is there.
func (t *Transport) sendBeat(id raft.ServerID, target raft.ServerAddress, req raft.AppendEntriesRequest, b *beat) {
	defer close(b.done)
	clock := t.layer.Clock
	for try, start := 0, clock.Awake(); ; try++ {
		b.err = t.muted()
		if b.err != nil {
			return
		}
		b.err = t.NetworkTransport.AppendEntries(id, target, &req, &b.resp)
		if b.err == nil || errors.Is(b.err, errDial) || try == maxPool || clock.Awake()-start > CommitTimeout {
			return
		}
	}
}
