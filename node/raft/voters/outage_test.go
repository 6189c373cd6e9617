package voters

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// Without a leader, a machine tracks which voters are unreachable and logs them once. It forgets them when a leader is elected.
func TestOutageListsUnreachableVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		clock := memnet.NewClock()
		const led = -1
		var lost atomic.Int64 // awake time at which the leader was lost
		lost.Store(led)
		o := &Outage{Clock: clock, Log: slog.New(slog.NewTextHandler(&log, nil)), Name: func(id task.NodeID) string { return string(id) },
			Others: func() []task.NodeID { return []task.NodeID{"b", "c"} },
			Leaderless: func() time.Duration {
				since := lost.Load()
				if since == led {
					return 0
				}
				return clock.Awake() - time.Duration(since)
			},
			Caller: stoppedNode("c"), Ledger: stillLedger{fsm.New()}}
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- o.Run(ctx) }()
		synctest.Sleep(time.Minute)
		if o.Away("c") != 0 || log.Len() > 0 {
			t.Errorf("with a leader: away for %s, %s", o.Away("c"), log.String())
		}
		lost.Store(int64(clock.Awake()))
		synctest.Sleep(time.Minute)
		if b, c := o.Away("b"), o.Away("c"); b != 0 || c != time.Minute {
			t.Errorf("b is away for %s and c for %s", b, c)
		}
		if said := log.String(); strings.Count(said, "this cluster has no leader") != 1 || !strings.Contains(said, "silent=c") || !strings.Contains(said, "lanjobs doctor") {
			t.Errorf("the log says %q", said)
		}
		lost.Store(led)
		if o.Away("c") != 0 {
			t.Errorf("with a new leader: away for %s", o.Away("c"))
		}
		stop()
		<-done
	})
}

// stoppedNode is a transport.Caller that reaches every node but one.
type stoppedNode task.NodeID

func (s stoppedNode) Call(_ context.Context, to task.NodeID, _ transport.Method, _, _ any) error {
	if to == task.NodeID(s) {
		return errors.New("its Raft has ended")
	}
	return nil
}
