package consensus

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// ErrLeadershipLost is the cancellation cause of a term's context when this node stops being the leader.
var ErrLeadershipLost = errors.New("leadership lost")

const (
	termPoll       = 2 * time.Second // only a safety net, because LeaderCh always keeps its last value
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

// Run follows leadership changes until ctx ends. It compares term numbers, because Raft's LeaderCh drops values and can hide that
// leadership was lost and regained.
func (t *Terms) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		if term, leads := leadership(t.Raft); leads {
			t.hold(ctx, term)
		} else {
			t.wait(ctx)
		}
	}
	return nil
}

// hold runs Lead for one leadership term. When the term or ctx ends, it cancels Lead and waits for it to return.
func (t *Terms) hold(ctx context.Context, term uint64) {
	ctx, cancel := context.WithCancelCause(ctx)
	var work sync.WaitGroup
	work.Go(func() {
		if t.confirm(ctx, term) {
			t.Lead(ctx, term)
		}
	})
	for now, leads := term, true; leads && now == term && ctx.Err() == nil; now, leads = leadership(t.Raft) {
		t.wait(ctx)
	}
	cancel(ErrLeadershipLost)
	work.Wait()
}

// wait blocks until the leadership may have changed.
func (t *Terms) wait(ctx context.Context) {
	select {
	case <-t.Raft.LeaderCh():
	case <-t.Clock.After(async.UntilTick(t.Clock, termPoll)):
	case <-ctx.Done():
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
		async.Sleep(ctx, t.Clock, barrierRetry)
	}
	return false
}
