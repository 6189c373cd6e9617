package clustertest

import (
	"testing"
	"time"

	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// Gossip and the watch over the connections each look for a lost address. Whichever sees it first, the old connections must go.
func TestMachineWithANewAddressReplacesItsConnections(t *testing.T) {
	for name, gossipIsFirst := range map[string]bool{"gossip notices first": true, "gossip notices in its own time": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inHome(t, tier.FirstSeed(), setup{}, func(h *home, first *resident) {
				mover := h.joinAll(first, 1, setup{})[0]
				h.settle()
				h.mustBeOneCluster() // its pings leave connections open
				mover.move(mainNetwork)
				if gossipIsFirst {
					mover.net.Gossip.Wake()
				}
				time.Sleep(3 * time.Second)
				ctx, cancel := transport.WithTimeout(h.t.Context(), mover.clock, time.Second)
				defer cancel()
				if _, err := transport.Ping(ctx, mover.net.Caller, first.id); err != nil {
					h.t.Errorf("the first ping from the new address: %v", err)
				}
			})
		})
	}
}
