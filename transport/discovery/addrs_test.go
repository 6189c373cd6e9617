package discovery_test

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"lanjobs/transport"
	"lanjobs/transport/discovery"
)

// nic makes a row of an interface table; flags: "lo" loopback, "p2p" point to point, "down".
func nic(name, flags string, addrs ...string) discovery.Interface {
	i := discovery.Interface{
		Name: name, Up: !strings.Contains(flags, "down"),
		Loopback: strings.Contains(flags, "lo"), PointToPoint: strings.Contains(flags, "p2p"),
	}
	for _, a := range addrs {
		ip := netip.MustParseAddr(a)
		i.Addrs = append(i.Addrs, netip.PrefixFrom(ip, map[bool]int{true: 24, false: 64}[ip.Is4()]))
	}
	return i
}

func TestRankAddrs(t *testing.T) {
	lo := nic("lo", "lo", "127.0.0.1", "::1")
	for _, c := range []struct {
		name   string
		table  []discovery.Interface
		toward string
		want   string
	}{
		{"plain LAN", []discovery.Interface{lo, nic("eth0", "", "192.168.1.7", "fe80::1")}, "", "192.168.1.7"},
		{"nothing but loopback: wait", []discovery.Interface{lo}, "", ""},
		{"no table at all", nil, "", ""},
		{"cable not plugged in", []discovery.Interface{lo, nic("eth0", "down", "192.168.1.7")}, "", ""},
		{"docker0, its bridges and pairs", []discovery.Interface{
			lo, nic("docker0", "", "172.17.0.1"), nic("br-5f2a", "", "172.18.0.1"), nic("veth12", "", "172.17.0.9"),
			nic("virbr0", "", "192.168.122.1"), nic("vEthernet (WSL)", "", "172.20.0.1"), nic("enp3s0", "", "10.0.0.7"),
		}, "", "10.0.0.7"},
		{"docker0 even if a peer claims to be there", []discovery.Interface{nic("docker0", "", "172.17.0.1")}, "172.17.0.1", ""},
		{"a VPN has the default route", []discovery.Interface{
			nic("tun0", "p2p", "10.8.0.2"), nic("utun4", "p2p", "100.64.0.5"), nic("wlan0", "", "192.168.1.7"),
		}, "", "192.168.1.7"},
		{"peers are behind the VPN", []discovery.Interface{
			nic("tun0", "p2p", "10.8.0.2"), nic("wlan0", "", "192.168.1.7"),
		}, "10.8.0.2", "192.168.1.7 10.8.0.2"},
		{"nothing but a VPN, and no peer known", []discovery.Interface{nic("tailscale0", "", "100.64.0.5")}, "", ""},
		{"two LANs: the one with the peers first", []discovery.Interface{
			nic("eth0", "", "10.0.0.7"), nic("eth1", "", "192.168.1.7"),
		}, "192.168.1.7", "192.168.1.7 10.0.0.7"},
		{"IPv6 only: ULA before global, never one with a zone", []discovery.Interface{
			nic("eth0", "", "fe80::1", "2001:db8::7", "fd00::7"),
		}, "", "fd00::7 2001:db8::7"},
		{"IPv4 before IPv6, private before public", []discovery.Interface{
			nic("eth0", "", "2001:db8::7", "203.0.113.7", "192.168.1.7"),
		}, "", "192.168.1.7 203.0.113.7 2001:db8::7"},
		{"two machines on one cable", []discovery.Interface{nic("eth0", "", "169.254.3.4")}, "", "169.254.3.4"},
		{"a link-local address beside a real one", []discovery.Interface{
			nic("eth1", "", "169.254.3.4"), nic("eth0", "", "10.0.0.7"),
		}, "", "10.0.0.7 169.254.3.4"},
		{"a bridge of the house's own", []discovery.Interface{nic("br0", "", "192.168.1.7")}, "", "192.168.1.7"},
		{"no more than four, each once", []discovery.Interface{
			nic("eth0", "", "10.0.0.1", "10.0.0.2", "10.0.0.3"), nic("eth1", "", "10.0.0.1", "10.0.0.4", "10.0.0.5"),
		}, "", "10.0.0.1 10.0.0.2 10.0.0.3 10.0.0.4"},
	} {
		var toward, want []netip.Addr
		for _, f := range strings.Fields(c.toward) {
			toward = append(toward, netip.MustParseAddr(f))
		}
		for _, f := range strings.Fields(c.want) {
			want = append(want, netip.MustParseAddr(f))
		}
		if got := discovery.RankAddrs(c.table, toward); !slices.Equal(got, want) {
			t.Errorf("%s: %v, not %v", c.name, got, want)
		}
	}
}

func TestSystemInterfacesKnowLoopback(t *testing.T) {
	table, err := discovery.SystemInterfaces()
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(table, func(i discovery.Interface) bool { return i.Loopback && len(i.Addrs) > 0 }) {
		t.Errorf("no loopback with an address in %+v", table)
	}
	local, ok := discovery.LocalToward(netip.MustParseAddrPort("127.0.0.1:7420"))
	if !ok || !local.IsLoopback() {
		t.Errorf("towards loopback one sends from %v, %v", local, ok)
	}
}

func TestListenPortAddressFamilies(t *testing.T) {
	six, err := net.Listen("tcp6", "[::1]:0")
	if err != nil {
		t.Skipf("no IPv6 here: %v", err)
	}
	_ = six.Close()
	for _, c := range []struct {
		listen      string
		four, other bool
	}{{"[::]:0", true, true}, {"0.0.0.0:0", true, false}, {"127.0.0.1:0", true, false}, {"[::1]:0", false, true}} {
		tcp, udp, err := discovery.ListenPort(context.Background(), netip.MustParseAddrPort(c.listen))
		if err != nil {
			t.Fatal(err)
		}
		for _, try := range []struct {
			ip   string
			want bool
		}{{"127.0.0.1", c.four}, {"[::1]", c.other}} {
			conn, err := net.Dial("tcp", try.ip+fmt.Sprint(":", tcp.Addr().(*net.TCPAddr).Port))
			if (err == nil) != try.want {
				t.Errorf("%s takes TCP to %s: %v", c.listen, try.ip, err == nil)
			}
			if err == nil {
				_ = conn.Close()
			}
			to := net.UDPAddrFromAddrPort(netip.MustParseAddrPort(try.ip + fmt.Sprint(":", udp.LocalAddr().(*net.UDPAddr).Port)))
			if !try.want {
				continue
			}
			// Connect to the port over each IP version that it listens on.
			if _, err := udp.WriteTo([]byte("x"), to); err != nil {
				t.Errorf("%s does not send to %s: %v", c.listen, to, err)
				continue
			}
			if _, from, err := udp.ReadFrom(make([]byte, 10)); err != nil || from.String() != to.String() {
				t.Errorf("%s heard %v, %v, not %s", c.listen, from, err, to)
			}
		}
		_, _ = tcp.Close(), udp.Close()
	}
}

func TestListenPortFailsIfTCPOrUDPIsInUse(t *testing.T) {
	udp, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer udp.Close()
	addr := netip.MustParseAddrPort(udp.LocalAddr().String())
	if _, _, err := discovery.ListenPort(context.Background(), addr); err == nil {
		t.Fatal("bound although the UDP port is taken")
	}
	tcp, err := net.Listen("tcp4", addr.String())
	if err != nil {
		t.Fatalf("the TCP side stayed open: %v", err)
	}
	_ = tcp.Close()
}

func TestListenAddrs(t *testing.T) {
	table := []discovery.Interface{nic("eth0", "", "10.0.0.7", "fd00::7")}
	for listen, want := range map[string]string{
		"0.0.0.0:7420":     "[10.0.0.7:7420]",
		"[::]:7420":        "[10.0.0.7:7420 [fd00::7]:7420]",
		"192.168.0.9:7421": "[192.168.0.9:7421]",
	} {
		if got := fmt.Sprint(discovery.ListenAddrs(netip.MustParseAddrPort(listen), table, nil)); got != want {
			t.Errorf("%s announces %s, not %s", listen, got, want)
		}
	}
	if d := transport.DefaultListen(); d != "[::]:7420" {
		t.Errorf("by default it listens at %s", d)
	}
}
