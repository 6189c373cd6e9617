package discovery

import (
	"net/netip"
	"strings"
	"testing"
)

func TestMetadataAlwaysFitsItsLimit(t *testing.T) {
	long := netip.MustParseAddrPort("[2001:db8:1111:2222:3333:4444:5555:6666]:65535")
	m := nodeMeta{
		Name: strings.Repeat("ü", 100), Version: strings.Repeat("v", 100), Level: 65535, Voter: true, Votes: true, Generation: 7<<32 | 9,
		Addrs: []netip.AddrPort{long, long, long, long, long, long},

		Tunnels: []netip.AddrPort{long, long, long}, VPN: true,
	}
	b := m.encode()
	if len(b) > maxMeta {
		t.Fatalf("%d bytes of metadata", len(b))
	}
	got, err := decodeMeta(b)
	if err != nil || len(got.Addrs) != MaxAddrs || got.Addrs[3] != long || !strings.HasPrefix(m.Name, got.Name) || len(got.Name) < 62 {
		t.Errorf("%+v, %v", got, err)
	}
	for n := range b {
		if _, err := decodeMeta(b[:n]); err == nil {
			t.Fatalf("metadata cut at %d was read", n)
		}
	}
}

func FuzzDecodeMeta(f *testing.F) {
	f.Add(nodeMeta{Name: "n", Addrs: []netip.AddrPort{netip.MustParseAddrPort("10.0.0.1:7420")}}.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if m, err := decodeMeta(b); err == nil && len(m.encode()) > maxMeta {
			t.Errorf("%d bytes", len(m.encode()))
		}
	})
}
