package discovery_test

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/transport/discovery"
	"lanjobs/transport/memnet"
)

// A machine without any key finds the clusters on its own network, and no others.
func TestSearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		var all []*gossiper
		for i, name := range []string{"mini-1", "nas", "garage-1", "mute"} {
			g := newGossiper(t, n, i+1, "cluster-"+name)
			a := announced("home", name)
			if name == "garage-1" {
				a.Cluster, a.CA = "garage", "1111111111111111"
			}
			if name != "mute" {
				g.Announce = func() discovery.Announcement { return a }
			}
			g.start()
			all = append(all, g)
		}
		defer stopAll(all)
		far := n.Host("far")
		look := func(host *memnet.Host, addr string) string {
			host.Move(addr + ":9999")
			found, err := discovery.Search(t.Context(), discovery.SearchConfig{
				Interfaces: func() ([]discovery.Interface, error) { return []discovery.Interface{nic("eth0", "", addr)}, nil },
				Ports:      []uint16{7420}, Clock: memnet.NewClock(),
				Listen: func(context.Context) (net.PacketConn, error) { return host.ListenPacket(), nil },
			})
			if err != nil {
				t.Error(err)
			}
			var out []string
			for _, f := range found {
				out = append(out, fmt.Sprint(f.Cluster, "/", f.Node, " ", f.Addr))
			}
			return strings.Join(out, ", ")
		}
		time.Sleep(time.Second)
		if got, want := look(n.Host("new"), "10.0.0.77"), "garage/garage-1 10.0.0.3:7420, home/mini-1 10.0.0.1:7420, home/nas 10.0.0.2:7420"; got != want {
			t.Errorf("found %s\nwant  %s", got, want)
		}
		if got := look(far, "10.0.9.77"); got != "" {
			t.Errorf("from another network: %s", got)
		}
		// A direct query from a foreign network gets no answer.
		conn := far.ListenPacket()
		if _, err := conn.WriteTo(discovery.NewQuery([16]byte{1}), net.UDPAddrFromAddrPort(netip.MustParseAddrPort("10.0.0.1:7420"))); err != nil {
			t.Fatal(err)
		}
		heard := make(chan int, 1)
		go func() {
			k, _, _ := conn.ReadFrom(make([]byte, 600))
			heard <- k
		}()
		time.Sleep(time.Second)
		conn.Close()
		if k := <-heard; k > 0 {
			t.Errorf("%d bytes went to another network", k)
		}
	})
}
