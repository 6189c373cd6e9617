package discovery_test

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport/discovery"
	"lanjobs/transport/memnet"
)

// countedStreams counts the streams that gossip opens.
type countedStreams struct {
	discovery.StreamSource
	dials *atomic.Int64
}

func (s countedStreams) DialAddr(ctx context.Context, addr string) (net.Conn, error) {
	s.dials.Add(1)
	return s.StreamSource.DialAddr(ctx, addr)
}

// settledGossipers starts more machines than a new one dials at first, and waits until they know each other.
func settledGossipers(t *testing.T, n *memnet.Network, prepare func(*gossiper)) []*gossiper {
	t.Helper()
	const first = 10 // see clones
	var all []*gossiper
	for i := range 3 * discovery.MaxContacts {
		g := newGossiper(t, n, first+i, "cluster-x", "10.0.0.10:7420")
		prepare(g)
		g.start()
		all = append(all, g)
	}
	timeUntil(10*time.Minute, complete(all))
	if !complete(all)() {
		t.Error("the first machines do not find each other")
	}
	return all
}

// newcomer returns a machine that has the addresses of the members, as after lanjobs join.
func newcomer(t *testing.T, n *memnet.Network, members []*gossiper) *gossiper {
	g := newGossiper(t, n, 1, "cluster-x")
	g.learnAddresses(members)
	return g
}

func TestMembersThatMissTheNewsOfAJoinAreGreeted(t *testing.T) {
	tier.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		var cut atomic.Bool
		members := settledGossipers(t, n, func(g *gossiper) { g.UDP = cutUDP{g.UDP, &cut} })
		late := newcomer(t, n, members)
		late.UDP = cutUDP{late.UDP, &cut}
		all := append(members, late)
		defer stopAll(all)

		cut.Store(true)
		late.start()
		const limit = 30 * time.Second // two rounds of greetings
		timeUntil(limit, complete(all))
		for _, m := range members {
			if !m.Alive(late.id) {
				t.Errorf("%s does not know the new machine after %s", m.id, limit)
			}
		}
	})
}

func TestMembersThatHaveCalledAreNotGreeted(t *testing.T) {
	tier.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		members := settledGossipers(t, n, func(*gossiper) {})
		late := newcomer(t, n, members)
		var dials atomic.Int64
		late.Streams = countedStreams{late.Streams, &dials}
		defer stopAll(append(members, late))

		late.start()
		time.Sleep(time.Minute)
		if dials.Load() > 2*discovery.MaxContacts {
			t.Errorf("the new machine has dialled %d of %d members", dials.Load(), len(members))
		}
	})
}
