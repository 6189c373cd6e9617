package network

import (
	"net/netip"
	"testing"
)

func TestOwnAddresses(t *testing.T) {
	for listen, want := range map[string]map[string]bool{
		"127.0.0.1:7420": {"127.0.0.1:7420": true, "127.0.0.1:7421": false, "10.0.0.9:7420": false, "x": false},
		"0.0.0.0:7420":   {"127.0.0.1:7420": true, "203.0.113.7:7420": false},
	} {
		n := &Network{cfg: Config{System: ThisSystem(), Listen: netip.MustParseAddrPort(listen)}}
		for addr, own := range want {
			if n.IsOwn(addr) != own {
				t.Errorf("a node that listens on %s: %s is its own: %v", listen, addr, !own)
			}
		}
	}
}
