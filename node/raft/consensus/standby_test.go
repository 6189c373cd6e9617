package consensus

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/task"
)

// streamUse knows which stream was written last, and loses all that is written to the hung one.
type streamUse struct{ last, hung atomic.Pointer[usedStream] }

type usedStream struct {
	net.Conn
	use *streamUse
}

func (s *usedStream) Write(b []byte) (int, error) {
	if s.use.hung.Load() == s {
		return len(b), nil
	}
	s.use.last.Store(s)
	return s.Conn.Write(b)
}

// busyWithAStandBy runs f on the only voter a and the stand-by d, while an entry comes twice a second, as the renewals of tasks do.
func busyWithAStandBy(t *testing.T, f func(*raftCluster, *wiring, *streamUse)) {
	ledByA(t, []task.NodeID{"a"}, time.Millisecond, func(l *raftCluster, w *wiring) {
		use, dial := &streamUse{}, l.dialer
		l.dialer = func(ctx context.Context, from, to task.NodeID) (net.Conn, error) {
			conn, err := dial(ctx, from, to)
			if err != nil {
				return nil, err
			}
			return &usedStream{conn, use}, nil
		}
		l.add("d").start()
		leader := l.nodes["a"].raft // the cluster drops its own pointer at the end
		if err := leader.AddNonvoter("d", "d", 0, 0).Error(); err != nil {
			l.t.Fatal(err)
		}
		done := make(chan struct{})
		defer close(done)
		go func() {
			for {
				select {
				case <-done:
					return
				case <-time.After(time.Second / 2):
					leader.Barrier(0)
				}
			}
		}()
		time.Sleep(2 * time.Second)
		f(l, w, use)
	})
}

func TestStandByThatAnswersGetsNoHeartbeats(t *testing.T) {
	busyWithAStandBy(t, func(l *raftCluster, w *wiring, _ *streamUse) {
		before := w.writes.Load()
		silence := l.nodes["d"].longestSilence(20 * time.Second)
		if each := (w.writes.Load() - before) / 20; each > 9 {
			l.t.Errorf("%d requests a second", each)
		}
		if silence > idleSilence {
			l.t.Errorf("it heard nothing for %s", silence)
		}
	})
}

func TestStandByGetsHeartbeatsWhileItsPipelineHangs(t *testing.T) {
	busyWithAStandBy(t, func(l *raftCluster, _ *wiring, use *streamUse) {
		use.hung.Store(use.last.Load())
		if silence := l.nodes["d"].longestSilence(3 * time.Second); silence > 2*idleSilence {
			l.t.Errorf("it heard nothing for %s", silence)
		}
	})
}
