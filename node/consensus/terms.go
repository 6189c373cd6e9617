package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task"
	"lanjobs/task/bell"
)

// ErrLeadershipLost is the cancellation cause of a term's context when this node stops being the leader.
var ErrLeadershipLost = errors.New("leadership lost")

const (
	termPoll       = 250 * time.Millisecond
	barrierTimeout = 10 * time.Second
	barrierRetry   = 500 * time.Millisecond
)

// termRaft has the methods of *raft.Raft that are needed to follow leadership terms.
type termRaft interface {
	State() raft.RaftState
	CurrentTerm() uint64
	LeaderCh() <-chan bool
	Barrier(time.Duration) raft.Future
}

// Terms calls Lead once for each term in which this node is the leader. It cancels Lead's context when the term ends, and waits for Lead to
// return before it starts the next term.
//
// Before calling Lead it commits a Raft barrier. That proves leadership, and ensures that all entries of earlier leaders are applied.
type Terms struct {
	Raft  termRaft
	Clock task.Clock
	Lead  func(ctx context.Context, term uint64)
	// Stuck is optional. It is called if a new leader cannot commit anything, because its disk hangs (raft#503) or a leadership transfer never
	// finished (raft#696). Only a restart of Raft helps.
	Stuck func(term uint64, err error)
}

// heldTerm is a term that this node leads.
type heldTerm struct {
	term   uint64
	cancel context.CancelCauseFunc
	done   chan struct{}
}

// Run follows leadership changes until ctx ends. It compares term numbers, because Raft's LeaderCh drops values and can hide that
// leadership was lost and regained.
func (t *Terms) Run(ctx context.Context) error {
	var now *heldTerm
	poll := t.Clock.NewTimer(termPoll)
	defer poll.Stop()
	defer func() { now.end(context.Cause(ctx)) }()
	for {
		term, leads := leadership(t.Raft)
		if now != nil && (!leads || term != now.term) {
			now.end(ErrLeadershipLost)
			now = nil
			continue // stopping the old term may have taken long, so check the leadership again
		}
		if now == nil && leads {
			now = t.begin(ctx, term)
		}
		select {
		case <-t.Raft.LeaderCh():
		case <-poll.C():
			poll.Reset(termPoll)
		case <-ctx.Done():
			return nil
		}
	}
}

// leadership returns the current term and whether this node is its leader. It reads the term twice, because Raft does not update term and
// role atomically.
func leadership(r termRaft) (term uint64, leads bool) {
	for {
		term = r.CurrentTerm()
		leads = r.State() == raft.Leader
		if r.CurrentTerm() == term {
			return term, leads
		}
	}
}

func (t *Terms) begin(ctx context.Context, term uint64) *heldTerm {
	ctx, cancel := context.WithCancelCause(ctx)
	h := &heldTerm{term: term, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(h.done)
		if t.confirm(ctx, term) {
			t.Lead(ctx, term)
		}
	}()
	return h
}

// end cancels the term first, then waits for its work to return.
func (h *heldTerm) end(cause error) {
	if h == nil {
		return
	}
	h.cancel(cause)
	<-h.done
}

// confirm commits a Raft barrier to prove that this node is the leader. It retries until that succeeds or the term ends.
func (t *Terms) confirm(ctx context.Context, term uint64) bool {
	start, told := t.Clock.Awake(), false
	for ctx.Err() == nil {
		err := waitFuture(ctx, t.Clock, t.Raft.Barrier(barrierTimeout), barrierTimeout)
		now, leads := leadership(t.Raft)
		switch {
		case !leads || now != term:
			return false // this node has lost leadership
		case err == nil:
			return true
		case !told && t.Stuck != nil && t.Clock.Awake()-start >= barrierTimeout && ctx.Err() == nil:
			told = true
			t.Stuck(term, fmt.Errorf("the leader of term %d could not commit its first entry within %s: %w", term, barrierTimeout, err))
		}
		bell.Sleep(ctx, t.Clock, barrierRetry)
	}
	return false
}
