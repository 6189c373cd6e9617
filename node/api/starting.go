package api

import (
	"context"
	"time"

	"lanjobs/node/api/view"
	"lanjobs/task/system/async"
)

// startWait is how long a read waits for a member that is still starting. It is shorter than the 5 s for which a command repeats a read.
const startWait = 4 * time.Second

// awaitStart holds a read back while this member is starting, and returns the member's standing. A read that chooses its consistency
// does not wait here.
func (a *API) awaitStart(ctx context.Context, q *request) view.Standing {
	st := a.cfg.Ledger.Standing()
	if q.stale || q.current {
		return st
	}
	begun := a.cfg.Clock.Awake()
	for st.Starting {
		waited := a.cfg.Clock.Awake() - begun
		if waited >= startWait || !async.Sleep(ctx, a.cfg.Clock, electionPause(waited)) {
			break
		}
		st = a.cfg.Ledger.Standing()
	}
	return st
}

// readWhileStarting answers a read on a member that is still starting. The status is not refused, because commands such as stop and
// restart begin with it.
func (a *API) readWhileStarting(ctx context.Context, q *request, h handler, st view.Standing) (*reply, error) {
	switch {
	case q.current:
		return a.write(ctx, q, h)
	case q.forwarded:
		return nil, errNotLeading
	case q.needsLedger() && !q.stale:
		return nil, view.StillStarting()
	}
	early := *q // a long request reads again after the start
	early.view.Leaderless = true
	early.view.Starting = true
	return a.readCopy(ctx, &early, h, st)
}
