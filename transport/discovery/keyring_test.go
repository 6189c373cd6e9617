package discovery_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport/discovery"
	"lanjobs/transport/memnet"
)

func sealGossip(key, packet []byte) []byte { return discovery.SealGossip(key, "cluster-x", packet) }

// The machines learn a new gossip key at different times. No machine may be declared dead meanwhile.
func TestGossipKeyChangeLosesNoPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		var lost atomic.Int64
		all := gossipers(t, n, 3, func(g *gossiper) {
			g.Changed = func(_ task.NodeID, alive bool) {
				if !alive {
					lost.Add(1)
				}
			}
		})
		defer func() { stopAll(all) }()
		timeUntil(time.Minute, complete(all))
		next := []byte("another key of thirty-two bytes.")
		for _, g := range all {
			if err := g.ChangeKey(next); err != nil {
				t.Fatal(err)
			}
			time.Sleep(8 * time.Second)
			if all[0].UDPBlocked() || all[2].UDPBlocked() {
				t.Fatal("datagrams are not read while the key spreads")
			}
		}
		time.Sleep(5 * time.Minute)
		if lost.Load() > 0 || !complete(all)() {
			t.Errorf("%d machines were called gone", lost.Load())
		}
		for _, g := range all {
			if g.UDPBlocked() {
				t.Errorf("%s does not hear the datagrams of the others", g.id)
			}
		}
		// A machine that has only the old gossip key still takes part over TLS, until it gets the new key.
		late := newGossiper(t, n, 4, "cluster-x", "10.0.0.1:7420")
		late.start()
		all = append(all, late)
		if d := timeUntil(2*time.Minute, complete(all)); d > time.Minute {
			t.Errorf("a machine with the old key was found after %s", d)
		}
		if err := late.ChangeKey(next); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Minute)
		if late.UDPBlocked() {
			t.Error("with the new key its datagrams are not heard")
		}
	})
}

func TestGossipRefusesAKeyOfAnotherLength(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		if err := newGossiper(t, n, 1, "cluster-x").ChangeKey([]byte("short")); err == nil {
			t.Error("a short key was taken")
		}
	})
}
