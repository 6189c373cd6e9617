package discovery

import (
	"context"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

const (
	// maxProofs is how many addresses are verified at a time. Others are retried later.
	maxProofs = 16
	// proofKept is how long a verified address is trusted without a new check.
	proofKept = 15 * time.Second
)

// gossipPlace is a node at an address.
type gossipPlace struct {
	node task.NodeID
	addr string
}

// gossipProofs finds out by TLS which node answers at an address. Only then does a new address from a datagram count: otherwise whoever
// has the gossip key could send all others to a wrong address. It belongs to Gossip.Run.
type gossipProofs struct {
	streams StreamSource
	clock   task.Clock
	calls   sync.WaitGroup
	answers chan gossipAnswer

	asking map[gossipPlace]bool
	found  map[gossipPlace]time.Duration // awake time of the answer
}

type gossipAnswer struct {
	gossipPlace
	proven bool
}

func newGossipProofs(streams StreamSource, clock task.Clock) *gossipProofs {
	return &gossipProofs{streams: streams, clock: clock, answers: make(chan gossipAnswer, maxProofs),
		asking: map[gossipPlace]bool{}, found: map[gossipPlace]time.Duration{}}
}

// has reports whether a node has answered at an address a moment ago. If that was a while ago, it calls the node again; the answer comes
// through answers.
func (p *gossipProofs) has(ctx context.Context, place gossipPlace) bool {
	at, known := p.found[place]
	age := p.clock.Awake() - at
	there := known && age < proofKept
	if there && age < proofKept/4 || p.asking[place] || len(p.asking) >= maxProofs {
		return there
	}
	p.asking[place] = true
	p.calls.Go(func() {
		ctx, cancel := transport.WithTimeout(ctx, p.clock, gossipDialTimeout)
		defer cancel()
		conn, err := p.streams.DialAddr(ctx, place.addr)
		proven := false
		if err == nil {
			proven = transport.PeerID(conn) == place.node
			_ = conn.Close()
		}
		p.answers <- gossipAnswer{place, proven} // never blocks: the buffer has room for every pending check
	})
	return there
}

// take records the result of verifying an address.
func (p *gossipProofs) take(a gossipAnswer) {
	delete(p.asking, a.gossipPlace)
	now := p.clock.Awake()
	for place, at := range p.found {
		if now-at >= proofKept {
			delete(p.found, place)
		}
	}
	if a.proven {
		p.found[a.gossipPlace] = now
	}
}
