//go:build e2e && linux

package e2e

import (
	"fmt"
	"os/exec"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// TestNetAllMovedAwake: all machines get new addresses at the same time while they run.
func TestNetAllMovedAwake(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	w.Cluster()
	id := l.Submit(l.Nodes[0], l.File("undisturbed", harness.Lease(harness.LongLease), harness.UntilGate))
	l.Starts("undisturbed", 1, 20*time.Second)
	l.Renewed(id, harness.LongLease)
	for i, n := range l.Nodes {
		w.Move(n, w.Addr(31+i))
	}
	l.Whole(60 * time.Second)
	l.Open("undisturbed")
	l.Ends(l.Nodes[0], id, task.JobSucceeded, 30*time.Second)
	l.Ledger.OneStart(t, "undisturbed", 1)
}

// TestNetIPv6: a network without IPv4, in which all machines also get new addresses.
func TestNetIPv6(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	addr := func(i int) string { return fmt.Sprintf("fd77::%x", i) }
	move := func(n *harness.Member, i int) {
		w.Must("ip", "-n", n.Space, "-6", "addr", "flush", "dev", "eth0", "scope", "global")
		w.Must("ip", "-n", n.Space, "addr", "add", addr(i)+"/64", "dev", "eth0", "nodad")
	}
	for i, name := range []string{"a", "b", "c"} {
		n := w.Host(name)
		w.Must("ip", "-n", n.Space, "-4", "addr", "flush", "dev", "eth0")
		if out, err := exec.Command("ip", "-n", n.Space, "addr", "add", addr(i+1)+"/64", "dev", "eth0", "nodad").CombinedOutput(); err != nil {
			t.Skipf("no IPv6 here: %s", out)
		}
		n.Listen = fmt.Sprintf("[::]:%d", l.Port)
		n.Peer = fmt.Sprintf("[%s]:%d", addr(i+1), l.Port)
	}
	l.Start()
	l.Whole(60 * time.Second)
	terminateAll(l)
	for i, n := range l.Nodes {
		move(n, 0x21+i)
		n.Restart()
	}
	l.Whole(60 * time.Second)
}

// TestNetWithoutUDP: everything works behind a firewall that only lets TCP through, and status names the firewall.
func TestNetWithoutUDP(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	w.Cluster()
	n := l.Others(l.Leader())[0]
	w.Must("ip", "netns", "exec", n.Space, "nft", "add table inet cut; add chain inet cut in { type filter hook input priority 0; policy accept; }; add rule inet cut in udp dport 1-65535 drop")
	says(l, n, 5*time.Minute, "over TCP but not over UDP")
	if !n.Logged("over TCP but not over UDP") {
		t.Error("its log does not say so")
	}
	id := l.Submit(n, l.File("works", harness.Lease(harness.LongLease)+"\nplacement: {require: [node="+n.Name+"]}", "say start"))
	l.Ends(n, id, task.JobSucceeded, 30*time.Second)
	w.Heal(n)
	l.WaitFor(5*time.Minute, "it is taken back", func() bool { return notices(l, n) == "" })
}
