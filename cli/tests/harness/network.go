//go:build linux

package harness

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// Network is a local network of network namespaces: one with a bridge, and one for each node. It is invisible from outside.
type Network struct {
	Lab    *Lab
	prefix string
	Hosts  int
}

// networks counts the networks, so that tests can run at the same time.
var networks atomic.Int32

// LAN has three nodes with interfaces, addresses and packet filters of their own, like separate machines.
func LAN(t *testing.T) (*Lab, *Network) {
	t.Helper()
	return lanOf(t, NewLab)
}

// LANFor is like LAN, for a program that the caller has built.
func LANFor(t *testing.T, exe string) (*Lab, *Network) {
	t.Helper()
	return lanOf(t, func(t *testing.T) *Lab { return NewLabFor(t, exe) })
}

func lanOf(t *testing.T, newLab func(*testing.T) *Lab) (*Lab, *Network) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("network namespaces need root")
	}
	for _, tool := range []string{"ip", "nft"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("this test needs the program %s", tool)
		}
	}
	l := newLab(t)
	w := &Network{Lab: l, prefix: fmt.Sprintf("lj%d-%d", os.Getpid(), networks.Add(1))}
	if out, err := exec.Command("ip", "netns", "add", w.Space("lan")).CombinedOutput(); err != nil {
		t.Skipf("no network namespaces here: %s", out)
	}
	t.Cleanup(func() { w.run("ip", "netns", "del", w.Space("lan")) })
	w.Must("ip", "-n", w.Space("lan"), "link", "add", "br0", "type", "bridge")
	w.Must("ip", "-n", w.Space("lan"), "link", "set", "br0", "up")
	return l, w
}

// Cluster starts the nodes a, b and c with the addresses 10.77.0.1 to 3.
func (w *Network) Cluster() {
	for _, name := range []string{"a", "b", "c"} {
		w.Host(name)
	}
	w.Lab.Start()
}

// Host adds a machine with a node that is not started yet. The node listens on all addresses, as by default.
func (w *Network) Host(name string) *Member {
	w.Hosts++
	n := w.Lab.Add(name, fmt.Sprintf("0.0.0.0:%d", w.Lab.Port))
	n.Space = w.Space(name)
	n.Wrap = []string{"ip", "netns", "exec", n.Space}
	w.Must("ip", "netns", "add", n.Space)
	w.Lab.T.Cleanup(func() { w.run("ip", "netns", "del", n.Space) })
	w.Must("ip", "-n", w.Space("lan"), "link", "add", "v"+name, "type", "veth", "peer", "name", "eth0", "netns", n.Space)
	w.Must("ip", "-n", w.Space("lan"), "link", "set", "v"+name, "master", "br0", "up")
	w.Must("ip", "-n", n.Space, "link", "set", "lo", "up")
	w.Must("ip", "-n", n.Space, "link", "set", "eth0", "up")
	w.Move(n, w.Addr(w.Hosts))
	n.Peer = fmt.Sprintf("%s:%d", w.Addr(w.Hosts), w.Lab.Port)
	return n
}

func (w *Network) Space(name string) string { return w.prefix + "-" + name }

func (w *Network) Addr(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 77, 0, byte(i)}) }

// Move replaces the addresses of a machine, as DHCP does.
func (w *Network) Move(n *Member, to netip.Addr) {
	w.Must("ip", "-n", n.Space, "addr", "flush", "dev", "eth0")
	w.Must("ip", "-n", n.Space, "addr", "add", to.String()+"/24", "dev", "eth0")
}

// Cut drops all packets from and to a machine. Heal undoes all cuts of it.
func (w *Network) Cut(n *Member) {
	w.Filter(n, "type filter hook input priority 0; policy drop;", "type filter hook output priority 0; policy drop;")
}

// Deafen drops the packets to a machine, and Mute those from it.
func (w *Network) Deafen(n *Member) { w.Filter(n, "type filter hook input priority 0; policy drop;") }
func (w *Network) Mute(n *Member)   { w.Filter(n, "type filter hook output priority 0; policy drop;") }

func (w *Network) Filter(n *Member, chains ...string) {
	var rules strings.Builder
	rules.WriteString("add table inet cut;")
	for i, c := range chains {
		fmt.Fprintf(&rules, "add chain inet cut c%d { %s };", i, c)
	}
	w.Must("ip", "netns", "exec", n.Space, "nft", rules.String())
}

func (w *Network) Heal(n *Member) { w.removeTable(n, "cut") }

func (w *Network) Must(words ...string) {
	w.Lab.T.Helper()
	if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		w.Lab.T.Fatalf("%s: %v %s", strings.Join(words, " "), err, out)
	}
}

func (w *Network) run(words ...string) { _ = exec.Command(words[0], words[1:]...).Run() }

// Whole waits until all nodes see a healthy cluster of three.
func (l *Lab) Whole(limit time.Duration) {
	l.T.Helper()
	l.WaitFor(limit, "everybody sees three ready machines", func() bool {
		for _, n := range l.Nodes {
			v := l.Status(n)
			for _, m := range v.Nodes {
				if m.State == "unstable" { // the test has killed the node three times, so clear it as an admin would
					l.CLI(n, "", "node", "clear", m.Name)
				}
			}
			if v.Health != "healthy" || l.Ready(v) != len(l.Nodes) {
				return false
			}
		}
		return true
	})
}

// Inside runs a command of the program in a machine's network, and returns its output.
func (w *Network) Inside(n *Member, words ...string) (string, int) {
	return w.Lab.Command(slices.Concat(n.Wrap, []string{w.Lab.Exe}, words, []string{"--data-dir", n.Dir})...)
}
