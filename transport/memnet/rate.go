package memnet

import (
	"context"
	"math/rand/v2"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

const (
	// slowPiece is how much of a stream or call passes a slow link at once.
	slowPiece = 4 << 10
	// slowWindow takes the place of window on a slow link. It is the smallest send buffer of a real connection (transport/pace.go).
	slowWindow = 32 << 10
	// resendAfter is how long TCP needs on a full link to send a lost packet again. The time doubles if that one is lost too.
	resendAfter = 400 * time.Millisecond
)

// slowLink is the connection of one host to the network. All streams and calls of the host share it.
type slowLink struct {
	rate    int // bytes per second, in each direction
	loss    float64
	dice    *rand.Rand
	in, out time.Time // until when each direction is busy
	carried int
}

// Slow limits the link of a host to rate bytes per second in each direction, and loses a share of its packets. A loss delays the data
// of its stream or call. A rate of 0 makes the link fast again. Datagrams are not affected.
func (n *Network) Slow(id task.NodeID, rate int, loss float64) {
	n.note("the link of %s has the rate %d B/s and the loss %g", id, rate, loss)
	n.change(func() {
		delete(n.slow, id)
		if rate > 0 {
			n.slow[id] = &slowLink{rate: rate, loss: loss, dice: rand.New(rand.NewPCG(1, 1))}
		}
	})
}

// Carried returns how many bytes have passed the link of a host in both directions since Slow was called.
func (n *Network) Carried(id task.NodeID) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.slow[id].carried
}

func (n *Network) isSlow(l link) bool {
	return l.from != l.to && (n.slow[l.from] != nil || n.slow[l.to] != nil)
}

// book reserves the slow links between two hosts for some bytes, and returns when these have passed. The caller holds the mutex.
func (n *Network) book(l link, bytes int) time.Time {
	at := time.Now()
	if !n.isSlow(l) {
		return at
	}
	if s := n.slow[l.from]; s != nil {
		at = s.carry(&s.out, at, bytes)
	}
	if s := n.slow[l.to]; s != nil {
		at = s.carry(&s.in, at, bytes)
	}
	return at
}

func (s *slowLink) carry(busy *time.Time, at time.Time, bytes int) time.Time {
	if busy.After(at) {
		at = *busy
	}
	at = at.Add(time.Duration(bytes) * time.Second / time.Duration(s.rate))
	*busy, s.carried = at, s.carried+bytes
	for wait := resendAfter; s.dice.Float64() < s.loss; wait *= 2 {
		at = at.Add(wait)
	}
	return at
}

// transmit waits until a request or response has passed the slow links, and reports its progress as a real connection does.
func (n *Network) transmit(ctx context.Context, l link, bytes int) error {
	for left := bytes; left > 0; left -= slowWindow / 2 {
		n.mu.Lock()
		slow, due := n.isSlow(l), n.book(l, min(left, slowWindow/2))
		n.mu.Unlock()
		if !slow {
			return nil
		}
		select {
		case <-time.After(time.Until(due)):
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-n.ctx.Done():
			return errClosed
		}
		if bytes >= slowPiece {
			transport.Progress(ctx)
		}
	}
	return nil
}
