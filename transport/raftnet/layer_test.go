package raftnet_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
	"lanjobs/transport/raftnet"
)

var discard = slog.New(slog.DiscardHandler)

// layerHost is one machine with a Layer on a memnet host.
type layerHost struct {
	*raftnet.Layer
	host    *memnet.Host
	serving sync.WaitGroup

	mu       sync.Mutex
	refusals []*transport.Refusal
}

// newLayer makes a machine; prepare may change its configuration.
func newLayer(n *memnet.Network, id task.NodeID, prepare func(*raftnet.LayerConfig)) *layerHost {
	h := &layerHost{host: n.Host(id)}
	cfg := raftnet.LayerConfig{
		Self: id, Cluster: "cluster-x", Generation: 1,
		Session: func() identity.Session { return identity.Session{Counter: 1} },
		Dial: func(ctx context.Context, to task.NodeID) (net.Conn, error) {
			return h.host.Dial(ctx, to, "raft")
		},
		Refused: func(r *transport.Refusal) {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.refusals = append(h.refusals, r)
		},
		Clock: memnet.NewClock(), Log: discard,
	}
	if prepare != nil {
		prepare(&cfg)
	}
	h.Layer = raftnet.NewLayer(cfg)
	ln := h.host.Listen("raft")
	h.serving.Go(func() { _ = h.Serve(ln) })
	return h
}

// vote sends a Raft vote request to a node and returns the error.
func vote(t *raftnet.Transport, from, to task.NodeID, change func(*raft.RequestVoteRequest)) error {
	req := &raft.RequestVoteRequest{RPCHeader: header(from), Term: 5}
	if change != nil {
		change(req)
	}
	return t.RequestVote(raft.ServerID(to), raft.ServerAddress(to), req, &raft.RequestVoteResponse{})
}

func header(id task.NodeID) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(id)}
}

// answerAll answers the Raft requests that the transport accepts, until it is closed.
func answerAll(t *raftnet.Transport, done <-chan struct{}) (seen func() int) {
	var mu sync.Mutex
	count := 0
	go func() {
		for {
			select {
			case rpc := <-t.Consumer():
				mu.Lock()
				count++
				mu.Unlock()
				var resp any = &raft.RequestVoteResponse{Granted: true}
				switch rpc.Command.(type) {
				case *raft.InstallSnapshotRequest:
					_, _ = io.Copy(io.Discard, rpc.Reader)
					resp = &raft.InstallSnapshotResponse{Success: true}
				case *raft.TimeoutNowRequest:
					resp = &raft.TimeoutNowResponse{}
				}
				rpc.Respond(resp, nil)
			case <-done:
				return
			}
		}
	}()
	return func() int {
		mu.Lock()
		defer mu.Unlock()
		return count
	}
}

// pairOf holds two simulated machines, each with a Raft transport.
type pairOf struct {
	n      *memnet.Network
	a, b   *layerHost
	ta, tb *raftnet.Transport
	seen   func() int // requests that reached b's Raft
	done   chan struct{}
}

func newPair(prepareA, prepareB func(*raftnet.LayerConfig)) *pairOf {
	p := &pairOf{n: memnet.New(), done: make(chan struct{})}
	p.a, p.b = newLayer(p.n, "a", prepareA), newLayer(p.n, "b", prepareB)
	p.ta, p.tb = raftnet.NewTransport(p.a.Layer), raftnet.NewTransport(p.b.Layer)
	p.tb.Guard(func() task.NodeID { return "a" }, func() bool { return true }, everybody, nil)
	p.seen = answerAll(p.tb, p.done)
	return p
}

func (p *pairOf) close() {
	close(p.done)
	_ = p.ta.Close()
	_ = p.tb.Close()
	p.n.Close()
	p.a.Close()
	p.b.Close()
	p.a.serving.Wait()
	p.b.serving.Wait()
	time.Sleep(time.Minute) // let Raft's accept loops notice the shutdown
}

func TestRefusedRaftStreamsReportTheReason(t *testing.T) {
	removed := func(c *raftnet.LayerConfig) {
		c.Admit = func(id task.NodeID, _ identity.Session) error {
			return fmt.Errorf("%w at index 17", transport.ErrRemoved)
		}
	}
	for _, c := range []struct {
		name string
		a, b func(*raftnet.LayerConfig)
		want error
	}{
		{"as it should be", nil, nil, nil},
		{"another cluster", func(c *raftnet.LayerConfig) { c.Cluster = "cluster-y" }, nil, identity.ErrWrongCluster},
		{"before a recovery", func(c *raftnet.LayerConfig) { c.Generation = 7 << 32 }, nil, identity.ErrWrongGeneration},
		{"another node there", nil, func(c *raftnet.LayerConfig) { c.Self = "z" }, transport.ErrWrongNode},
		{"another certificate", func(c *raftnet.LayerConfig) { c.Self = "z" }, nil, identity.ErrWrongIdentity},
		{"removed", nil, removed, transport.ErrRemoved},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newPair(c.a, c.b)
				defer p.close()
				err := vote(p.ta, p.a.Self, "b", nil)
				if !errors.Is(err, c.want) {
					t.Fatalf("%v, not %v", err, c.want)
				}
				if c.want == nil {
					return
				}
				synctest.Wait()
				for _, h := range []*layerHost{p.a, p.b} {
					if len(h.refusals) != 1 || !errors.Is(h.refusals[0], c.want) || h.refusals[0].By != "b" && h.refusals[0].By != "z" {
						t.Errorf("%s heard %v", h.Self, h.refusals)
					}
				}
				if p.seen() > 0 {
					t.Error("the request reached Raft")
				}
			})
		})
	}
}

func TestRaftRequestSenderMustMatchStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(nil, nil)
		defer p.close()
		for _, change := range []func(*raft.RequestVoteRequest){
			func(r *raft.RequestVoteRequest) { r.ID = []byte("z") },
			func(r *raft.RequestVoteRequest) { r.Addr = []byte("z") },
			func(r *raft.RequestVoteRequest) { r.Addr = nil },
		} {
			if err := vote(p.ta, "a", "b", change); err == nil || p.seen() != 0 {
				t.Errorf("a vote in a foreign name: %v", err)
			}
		}
		// A snapshot with a false sender is refused too, and the next request must still be readable.
		size := 100_000
		req := &raft.InstallSnapshotRequest{RPCHeader: header("z"), Size: int64(size)}
		err := p.ta.InstallSnapshot("b", "b", req, &raft.InstallSnapshotResponse{}, io.LimitReader(zeros{}, int64(size)))
		if err == nil || p.seen() != 0 {
			t.Errorf("a snapshot in a foreign name: %v", err)
		}
		if err := vote(p.ta, "a", "b", nil); err != nil || p.seen() != 1 {
			t.Errorf("the next request: %v", err)
		}
	})
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) { return len(b), nil }

func TestVotingNeedsALogAndTransferNeedsTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(nil, nil)
		defer p.close()
		leader, hasLog := task.NodeID("c"), false
		p.tb.Guard(func() task.NodeID { return leader }, func() bool { return hasLog }, everybody, nil)
		prevote := func() error {
			return p.ta.RequestPreVote("b", "b", &raft.RequestPreVoteRequest{RPCHeader: header("a")}, &raft.RequestPreVoteResponse{})
		}
		transfer := func() error {
			return p.ta.TimeoutNow("b", "b", &raft.TimeoutNowRequest{RPCHeader: header("a")}, &raft.TimeoutNowResponse{})
		}
		if vote(p.ta, "a", "b", nil) == nil || prevote() == nil || transfer() == nil || p.seen() != 0 {
			t.Errorf("%d requests reached a Raft that must not hear them", p.seen())
		}
		hasLog, leader = true, "a"
		if err := errors.Join(vote(p.ta, "a", "b", nil), prevote(), transfer()); err != nil || p.seen() != 3 {
			t.Errorf("%d, %v", p.seen(), err)
		}
	})
}

func TestDropPeerClosesStaleStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(nil, nil)
		defer p.close()
		if err := vote(p.ta, "a", "b", nil); err != nil {
			t.Fatal(err)
		}
		p.n.BlackHole("b") // the pooled stream breaks without an error
		p.n.Restore("b")
		p.a.DropPeer("b")
		start := time.Now()
		_ = vote(p.ta, "a", "b", nil) // this request may fail, because it gets the closed stream from the pool
		if err := vote(p.ta, "a", "b", nil); err != nil || time.Since(start) > 0 {
			t.Errorf("after DropPeer: %v in %s", err, time.Since(start))
		}
	})
}

func TestStoppedRaftRefusesWithErrNotRunning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(nil, nil)
		defer p.close()
		_ = p.tb.Close()
		if err := vote(p.ta, "a", "b", nil); !errors.Is(err, transport.ErrNotRunning) {
			t.Errorf("%v", err)
		}
		again := raftnet.NewTransport(p.b.Layer)
		defer again.Close()
		again.Guard(func() task.NodeID { return "" }, func() bool { return true }, everybody, nil)
		answerAll(again, p.done)
		if err := vote(p.ta, "a", "b", nil); err != nil {
			t.Errorf("after the restart of Raft: %v", err)
		}
	})
}

func TestStalledHandshakeBlocksNoOtherStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(nil, nil)
		defer p.close()
		mute, err := p.n.Host("c").Dial(t.Context(), "b", "raft")
		if err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		if err := vote(p.ta, "a", "b", nil); err != nil || time.Since(start) > 0 {
			t.Errorf("%v after %s", err, time.Since(start))
		}
		if _, err := mute.Read(make([]byte, 1)); err != io.EOF || time.Since(start) != transport.HandshakeTimeout {
			t.Errorf("the silent stream ended with %v after %s", err, time.Since(start))
		}
		// A dial also times out if the dialled node does not respond.
		p.n.Freeze("b")
		p.a.DropPeer("b")
		_ = vote(p.ta, "a", "b", nil)
		start = time.Now()
		if err := vote(p.ta, "a", "b", nil); err == nil || time.Since(start) > raftnet.Timeout {
			t.Errorf("%v after %s", err, time.Since(start))
		}
		p.n.Thaw("b")
	})
}

func everybody(task.NodeID) bool { return true }
