package discovery_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
)

const missingNode = task.NodeID("3f0c4d52-6f0e-4d0c-9d53-2b1a6f1f8a11")

func TestOnlyOwnClusterDecryptsAMemberQuery(t *testing.T) {
	at := []netip.AddrPort{netip.MustParseAddrPort("10.0.0.7:7420"), netip.MustParseAddrPort("[fd00::7]:7420")}
	said := identity.Session{Counter: 1 << 40, Random: 7}
	packet := discovery.SealQuery(gossipKey, "x", missingNode, said, at)
	id, s, addrs, ok := discovery.OpenQuery(gossipKey, "x", packet)
	if !ok || id != missingNode || s != said || !slices.Equal(addrs, at) {
		t.Fatalf("read as %s %s %v, %v", id, s, addrs, ok)
	}
	if !discovery.IsQuery(packet) || discovery.IsQuery([]byte{244, 'L', 'J', 'Q'}) || discovery.IsQuery(nil) {
		t.Error("queries are not told from packets of memberlist")
	}
	if len(packet) != 512 || discovery.AnswerTo(packet, announced("home", "mini-1")) != nil {
		t.Errorf("%d bytes; or it is answered in the open", len(packet))
	}
	if again := discovery.SealQuery(gossipKey, "x", missingNode, said, at); slices.Equal(again, packet) {
		t.Error("two queries are the same bytes: the nonce is")
	}
	if strings.Contains(string(packet), string(missingNode)) {
		t.Error("the node can be read by anybody")
	}
	other := slices.Clone(gossipKey)
	other[0]++
	for name, open := range map[string]struct {
		key     []byte
		cluster string
		packet  []byte
	}{
		"another key":                {other, "x", packet},
		"another cluster, same key":  {gossipKey, "y", packet},
		"a later version":            {gossipKey, "x", append([]byte("LJQ\x02"), packet[4:]...)},
		"something behind it":        {gossipKey, "x", append(slices.Clone(packet), 0)},
		"too long":                   {gossipKey, "x", make([]byte, 5000)},
		"nothing":                    {gossipKey, "x", nil},
		"a sealed text that is none": {gossipKey, "x", discovery.SealQuery(gossipKey, "x", "", said, at)},
	} {
		if id, _, _, ok := discovery.OpenQuery(open.key, open.cluster, open.packet); ok {
			t.Errorf("%s was read, as one of %s", name, id)
		}
	}
	for i := range packet {
		if _, _, _, ok := discovery.OpenQuery(gossipKey, "x", packet[:i]); ok {
			t.Errorf("cut at %d it was read", i)
		}
		bad := slices.Clone(packet)
		bad[i] ^= 1
		if _, _, _, ok := discovery.OpenQuery(gossipKey, "x", bad); ok {
			t.Errorf("with another byte %d it was read", i)
		}
	}
}

func TestQueryTargets(t *testing.T) {
	lo, any4, any6 := nic("lo", "lo", "127.0.0.1", "::1"), "0.0.0.0:7420", "[::]:7420"
	wide := discovery.Interface{Name: "eth0", Up: true, Addrs: []netip.Prefix{netip.MustParsePrefix("10.1.2.3/20")}}
	for _, c := range []struct {
		name, listen string
		table        []discovery.Interface
		ports        []uint16
		want         string
	}{
		{"one LAN", any4, []discovery.Interface{lo, nic("eth0", "", "192.168.1.7", "fe80::1")}, nil, "192.168.1.255:7420 192.168.1.7"},
		{"a network that is not of 256", any4, []discovery.Interface{wide}, nil, "10.1.15.255:7420 10.1.2.3"},
		{"two LANs", any4, []discovery.Interface{nic("eth0", "", "10.0.0.7"), nic("wlan0", "", "192.168.1.7")}, nil,
			"10.0.0.255:7420 10.0.0.7, 192.168.1.255:7420 192.168.1.7"},
		{"two addresses in one network", any4, []discovery.Interface{nic("eth0", "", "10.0.0.7", "10.0.0.8")}, nil, "10.0.0.255:7420 10.0.0.7"},
		{"nobody is in a network of one", any4, []discovery.Interface{{Name: "eth0", Up: true, Addrs: []netip.Prefix{netip.MustParsePrefix("10.0.0.7/32")}}}, nil, ""},
		{"not into tunnels, containers, loopback and what is down", any4, []discovery.Interface{
			lo, nic("tun0", "p2p", "10.8.0.2"), nic("docker0", "", "172.17.0.1"), nic("wg0", "", "10.9.0.2"), nic("eth0", "down", "10.0.0.7")}, nil, ""},
		{"the LAN on a virtual switch", any4, []discovery.Interface{
			nic("vEthernet (WSL)", "", "172.20.0.1"), nic("vEthernet (External)", "", "10.0.0.7"), nic("br-lan", "", "192.168.1.1")}, nil,
			"10.0.0.255:7420 10.0.0.7, 192.168.1.255:7420 192.168.1.1"},
		{"two machines on one cable", any4, []discovery.Interface{{Name: "eth0", Up: true, Addrs: []netip.Prefix{netip.MustParsePrefix("169.254.3.4/16")}}}, nil,
			"169.254.255.255:7420 169.254.3.4"},
		{"IPv6 only", any6, []discovery.Interface{nic("eth0", "", "fe80::1", "fd00::7", "2001:db8::7")}, nil, "[ff02::1%eth0]:7420 fd00::7"},
		{"IPv6 only, but IPv4 is listened to", any4, []discovery.Interface{nic("eth0", "", "fd00::7")}, nil, ""},
		{"both: IPv4 will do", any6, []discovery.Interface{nic("eth0", "", "fd00::7", "10.0.0.7")}, nil, "10.0.0.255:7420 10.0.0.7"},
		{"other ports of the cluster", any4, []discovery.Interface{nic("eth0", "", "10.0.0.7")}, []uint16{7420, 7421}, "10.0.0.255:7420 10.0.0.7, 10.0.0.255:7421 10.0.0.7"},
		{"listening at one address", "10.0.0.7:7420", []discovery.Interface{nic("eth0", "", "10.0.0.7"), nic("wlan0", "", "192.168.1.7")}, nil, "10.0.0.255:7420 10.0.0.7"},
		{"listening on loopback", "127.0.0.1:7420", []discovery.Interface{lo, nic("eth0", "", "10.0.0.7")}, nil, ""},
	} {
		listen := netip.MustParseAddrPort(c.listen)
		if c.ports == nil {
			c.ports = []uint16{listen.Port()}
		}
		if got := strings.Join(discovery.QueryTargets(c.table, listen.Addr(), c.ports), ", "); got != c.want {
			t.Errorf("%s: %q, not %q", c.name, got, c.want)
		}
	}
	var many []discovery.Interface
	for i := range 100 {
		many = append(many, nic(fmt.Sprintf("eth%d", i), "", fmt.Sprintf("10.0.%d.1", i)))
	}
	if got := discovery.QueryTargets(many, netip.IPv4Unspecified(), []uint16{1, 2}); len(got) != 16 {
		t.Errorf("%d packets for one query", len(got))
	}
}

func TestSearchBacksOff(t *testing.T) {
	clock := memnet.NewClock()
	for _, c := range []struct {
		alone bool
		most  time.Duration
	}{{true, discovery.MaxWaitUrgent}, {false, discovery.MaxWait}} {
		waits := discovery.SearchWaits(clock, c.alone, 20)
		want := discovery.FirstWait
		for i, w := range waits {
			if w < want*4/5 || w > want*6/5 {
				t.Errorf("alone %v: wait %d is %s, not about %s", c.alone, i, w, want)
			}
			want = min(2*want, c.most)
		}
		if again := discovery.SearchWaits(clock, c.alone, 20); slices.Equal(again, waits) {
			t.Errorf("alone %v: no jitter", c.alone)
		}
	}
}

// announced is the search response used in these tests.
func announced(cluster, node string) discovery.Announcement {
	return discovery.Announcement{Cluster: cluster, Node: node, Version: "1.4.0", Port: 7420, CA: "3f9a7c2101020304"}
}

func TestAnAnswerIsNeverLongerThanItsQuery(t *testing.T) {
	nonce := [16]byte{1, 2, 3}
	q := discovery.NewQuery(nonce)
	long := announced(strings.Repeat("c", task.MaxNameLength), strings.Repeat("n", task.MaxNameLength))
	long.Version = strings.Repeat("9", 40)
	packet := discovery.AnswerTo(q, long)
	if packet == nil || len(packet) > len(q) {
		t.Fatalf("%d bytes are answered with %d", len(q), len(packet))
	}
	if got, err := discovery.ReadAnswer(packet, nonce); err != nil || got != long {
		t.Errorf("read as %+v, %v", got, err)
	}
	for n := range len(q) {
		if a := discovery.AnswerTo(q[:n], long); len(a) > n {
			t.Fatalf("%d bytes are answered with %d", n, len(a))
		}
	}
	for what, bad := range map[string][]byte{"nothing": nil, "a packet of gossip": []byte("LJG\x01xxxxxxxxxxxxxxxxxxx"), "a later version": append([]byte("LJQ\x02"), q[4:]...)} {
		if a := discovery.AnswerTo(bad, long); a != nil {
			t.Errorf("%s is answered", what)
		}
	}
}

func TestOnlyAnswersToTheQueryAreRead(t *testing.T) {
	nonce := [16]byte{1, 2, 3}
	good := discovery.AnswerTo(discovery.NewQuery(nonce), announced("home", "mini-1"))
	for what, packet := range map[string][]byte{
		"nothing":         nil,
		"another nonce":   discovery.AnswerTo(discovery.NewQuery([16]byte{9}), announced("home", "mini-1")),
		"the query":       discovery.NewQuery(nonce),
		"no JSON":         good[:len(good)-1],
		"no port":         discovery.AnswerTo(discovery.NewQuery(nonce), discovery.Announcement{Cluster: "home"}),
		"a name too long": discovery.AnswerTo(discovery.NewQuery(nonce), announced("home", strings.Repeat("n", 64))),
	} {
		if a, err := discovery.ReadAnswer(packet, nonce); err == nil {
			t.Errorf("%s is read as %+v", what, a)
		}
	}
	evil := discovery.AnswerTo(discovery.NewQuery(nonce), announced("home\x1b[2J", "mini\n1"))
	if a, err := discovery.ReadAnswer(evil, nonce); err != nil || a.Cluster != "home[2J" || a.Node != "mini1" {
		t.Errorf("signs that steer a terminal: %+v, %v", a, err)
	}
}
