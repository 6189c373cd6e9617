//go:build e2e && linux

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// TestNetSubnets: the members are in two networks with a router between them, which passes no broadcasts. A machine that returns with a new
// address, in the same or in the other network, is found through saved addresses.
func TestNetSubnets(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	lan := w.Space("lan")
	w.Must("ip", "-n", lan, "addr", "add", "10.77.0.254/24", "dev", "br0")
	w.Must("ip", "-n", lan, "link", "add", "br1", "type", "bridge")
	w.Must("ip", "-n", lan, "link", "set", "br1", "up")
	w.Must("ip", "-n", lan, "addr", "add", "10.78.0.254/24", "dev", "br1")
	w.Must("ip", "netns", "exec", lan, "sysctl", "-qw", "net.ipv4.ip_forward=1")
	for _, name := range []string{"a", "b", "c"} {
		route(w, w.Host(name), "10.77.0.254")
	}
	c := l.Nodes[2]
	across(w, c, "br1", "10.78.0.3")
	l.Start()
	l.Whole(60 * time.Second)

	across(w, c, "br1", "10.78.0.33")
	l.Whole(90 * time.Second)

	c.Kill(15)
	across(w, c, "br0", "10.77.0.43")
	route(w, c, "10.77.0.254")
	c.Restart()
	l.Whole(90 * time.Second)
	id := l.Submit(l.Nodes[0], l.File("there", harness.Lease(harness.LongLease)+"\nplacement: {require: [node=c]}", "say start"))
	l.Ends(l.Nodes[1], id, task.JobSucceeded, 30*time.Second)
}

// route sends packets for other networks to a router.
func route(w *harness.Network, n *harness.Member, router string) {
	w.Must("ip", "-n", n.Space, "route", "replace", "default", "via", router)
}

// across puts a machine into the network of another bridge, with an address there.
func across(w *harness.Network, n *harness.Member, bridge, addr string) {
	w.Must("ip", "-n", w.Space("lan"), "link", "set", "v"+n.Name, "master", bridge)
	w.Must("ip", "-n", n.Space, "addr", "flush", "dev", "eth0")
	w.Must("ip", "-n", n.Space, "addr", "add", addr+"/24", "dev", "eth0")
	subnet, _, _ := strings.CutLast(addr, ".")
	route(w, n, subnet+".254")
	n.Peer = fmt.Sprintf("%s:%d", addr, w.Lab.Port)
}

// TestNetManyInterfaces: every machine also has a bridge for containers, with the same address everywhere, and a tunnel to another network.
// Neither address is announced, and machines can still get new addresses.
func TestNetManyInterfaces(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	for i, name := range []string{"a", "b", "c"} {
		n := w.Host(name)
		for dev, addr := range map[string]string{"docker0": "172.17.0.1/16", "wg0": fmt.Sprintf("10.8.0.%d/24", i+1)} {
			w.Must("ip", "-n", n.Space, "link", "add", dev, "type", "bridge")
			w.Must("ip", "-n", n.Space, "link", "set", dev, "up")
			w.Must("ip", "-n", n.Space, "addr", "add", addr, "dev", dev)
		}
	}
	l.Start()
	l.Whole(60 * time.Second)
	check := func() {
		t.Helper()
		for _, n := range l.Nodes {
			for _, seen := range l.Status(n).Nodes {
				for _, a := range seen.Addresses {
					if !strings.HasPrefix(a, "10.77.0.") {
						t.Errorf("%s takes %s to be at %s", n.Name, seen.Name, a)
					}
				}
			}
		}
	}
	check()
	terminateAll(l)
	for i, n := range l.Nodes {
		w.Move(n, w.Addr(51+i))
		n.Restart()
	}
	l.Whole(60 * time.Second)
	check()
}
