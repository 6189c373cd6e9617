//go:build e2e && linux

package vm

import (
	"bytes"
	"net"
	"os"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/apitype"
)

var wakeSteps = []vmStep{
	{"wake/with-leader", (*vmCluster).wakesByTheNetwork},
	{"wake/without-leader", (*vmCluster).wakesWithoutALeader},
}

func (c *vmCluster) wakesByTheNetwork() {
	var v apitype.NodeView
	if !c.Ask(c.a, &v, "node", "show", "pc") || !slices.Equal(v.MACs, []string{vmCard}) {
		c.T.Errorf("pc's cards are %q, want %s", v.MACs, vmCard)
	}
	c.suspend()
	c.pcIs(apitype.NodeAsleep)
	c.contains(c.wakeOnLAN(), "a (10.77.0.255)", "b (10.77.0.255)")
	c.pcIs(apitype.NodeReady)
}

// Two of three voters sleep without a warning, so they keep their votes.
func (c *vmCluster) wakesWithoutALeader() {
	c.pc.await("three machines vote", func() bool { return c.Status(c.a).Voters == 3 })
	b := c.Node("b")
	b.Freeze()
	defer b.Thaw()
	c.pc.goes(vmAsleep, "echo mem >/sys/power/state")
	c.pc.await("nobody leads", func() bool { return c.Status(c.a).Health == "no_leader" })
	c.contains(c.wakeOnLAN(), "10.77.0.255")
	c.pc.await("somebody leads", func() bool { v := c.Status(c.a); return v.LeaderName != "" && v.Health != "no_leader" })
}

// wakeOnLAN runs lanjobs node wake pc and returns its output. qemu's network cards wake no machine, so the test does what a real card
// would: it waits for six bytes 0xff and sixteen copies of the card's address.
func (c *vmCluster) wakeOnLAN() string {
	c.T.Helper()
	card := listenUDP(c.net, 9)
	defer card.Close()
	out := c.Must(c.a, "node", "wake", "pc")
	address, _ := net.ParseMAC(vmCard)
	magic := append(bytes.Repeat([]byte{0xff}, 6), bytes.Repeat(address, 16)...)
	_ = card.SetDeadline(time.Now().Add(harness.Patience))
	for packet := make([]byte, 1500); ; {
		n, err := card.Read(packet)
		if err != nil {
			c.T.Fatalf("no magic packet for pc: %v", err)
		}
		if bytes.Contains(packet[:n], magic) {
			c.pc.wake()
			return out
		}
	}
}

// listenUDP opens a port of the network's bridge, which gets the address 10.77.0.254 for it. The caller closes it.
func listenUDP(w *harness.Network, port int) *net.UDPConn {
	check := func(err error) {
		if err != nil {
			w.Lab.T.Fatalf("UDP port %d of the bridge: %v", port, err)
		}
	}
	w.Must("ip", "-n", w.Space("lan"), "addr", "replace", "10.77.0.254/24", "dev", "br0")
	runtime.LockOSThread() // after a failure the thread stays locked, so that no other goroutine runs in the wrong namespace
	home, err := os.Open("/proc/thread-self/ns/net")
	check(err)
	defer home.Close()
	bridge, err := os.Open("/run/netns/" + w.Space("lan"))
	check(err)
	defer bridge.Close()
	check(unix.Setns(int(bridge.Fd()), unix.CLONE_NEWNET))
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{Port: port})
	check(unix.Setns(int(home.Fd()), unix.CLONE_NEWNET))
	runtime.UnlockOSThread()
	check(err)
	return conn
}
