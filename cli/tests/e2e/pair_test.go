//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/transport"
)

var shownCode = regexp.MustCompile(`lanjobs approve ([0-9A-Z]{4}-[0-9A-Z]{4})`)

// asks starts a machine that wants to join with a code, and returns the code.
func asks(l *harness.Lab, n *harness.Member, words ...string) string {
	l.T.Helper()
	n.Spawn(append(append([]string{"join"}, words...), "--foreground", "--node-name", n.Name, "--listen", n.Listen)...)
	return codeOf(l, n)
}

func codeOf(l *harness.Lab, n *harness.Member) (code string) {
	l.T.Helper()
	l.WaitFor(20*time.Second, n.Name+" shows a code", func() bool {
		text, _ := os.ReadFile(n.Log)
		if all := shownCode.FindAllSubmatch(text, -1); len(all) > 0 {
			code = string(all[len(all)-1][1])
		}
		return code != ""
	})
	return code
}

// waitingMachines returns the machines that wait for approval, as a member reports them. It returns false if the member cannot tell.
func waitingMachines(l *harness.Lab, n *harness.Member) (names string, ok bool) {
	out, _, code := l.CLI(n, "", "approve", "-o", "name")
	return strings.TrimSpace(out), code == 0
}

// TestProcPair: three machines join with pairing codes that are typed on different members. The test also covers wrong codes, a
// refusal and a name that is already taken.
func TestProcPair(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	a := l.Nodes[0]
	l.Want(a, 0, "No machine is waiting", "approve")
	b := l.Add("b", fmt.Sprintf("127.0.0.2:%d", l.Port))
	code := asks(l, b, a.Peer)
	l.Want(a, 0, "b  ", "approve")
	wrong := "0" + code[1:]
	if wrong == code {
		wrong = "1" + code[1:]
	}
	l.Want(a, 4, "no waiting machine has the code "+wrong, "approve", "-y", wrong)
	l.Want(a, 4, "Waiting now: b (127.0.0.1), ", "approve", "-y", wrong)
	l.WaitFor(10*time.Second, "b says that a wrong code was typed", func() bool { return b.Logged("A code was typed that no waiting machine has.") })
	l.Want(a, 0, "✓ b is in.", "approve", "-y", strings.ToLower(strings.ReplaceAll(code, "-", " ")))
	l.WaitFor(30*time.Second, "b is a member", func() bool { return l.Ready(l.Status(b)) == 2 })
	if !b.Logged("✓ approved by ") || !b.Logged(`✓ joined "home" as b`) {
		t.Error("b does not say how it came in")
	}
	l.Want(a, 4, "no waiting machine has the code", "approve", "-y", code)

	c := l.Add("c", fmt.Sprintf("127.0.0.3:%d", l.Port))
	code = asks(l, c, b.Peer, "--worker") // a follower forwards the request to the leader
	l.Want(b, 0, `"role": "worker"`, "approve", "-y", "-o", "json", code)
	l.WaitFor(30*time.Second, "c is a member", func() bool { return l.Ready(l.Status(a)) == 3 })
	if v := l.Status(a); v.Voters != 1 {
		t.Errorf("%d voters: c asked to be a worker", v.Voters)
	}

	again := l.Add("again", fmt.Sprintf("127.0.0.4:%d", l.Port))
	again.Spawn("join", a.Peer, "--foreground", "--node-name", "c", "--listen", again.Listen)
	<-again.Gone
	if !again.Logged(`"home" already has a machine called "c"`) || shownCode.MatchString(again.Text()) {
		t.Error("a name that is taken was not refused at once")
	}
	asks(l, again, a.Peer)
	again.Kill(syscall.SIGINT)
	l.WaitFor(10*time.Second, "it waits no longer", func() bool { who, ok := waitingMachines(l, a); return ok && who == "" })
	if _, err := os.Stat(again.Dir + "/identity.json"); err == nil {
		t.Error("a machine that gave up has an identity")
	}
}

// TestProcPairNewLeader: the leader is killed while a machine waits with its code at another member.
func TestProcPairNewLeader(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	first := l.Leader()
	at := l.Others(first)[0]
	d := l.Add("d", fmt.Sprintf("127.0.0.4:%d", l.Port))
	code := asks(l, d, at.Peer)
	first.Kill(syscall.SIGKILL)
	l.WaitFor(30*time.Second, "another one leads", func() bool { v := l.Status(at); return v.LeaderName != "" && v.LeaderName != first.Name })
	l.WaitFor(20*time.Second, "it waits at the new leader", func() bool { who, _ := waitingMachines(l, at); return who == "d" })
	l.Want(at, 0, "✓ d is in.", "approve", "-y", code)
	l.WaitFor(30*time.Second, "d is a member", func() bool { v := l.Status(d); return v.Name == "home" && v.LeaderName != "" })
}

// TestNetDiscover: machines on one network find each other without any configuration.
func TestNetDiscover(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	l.Port = transport.DefaultPort // discovery uses the default port
	a, b, c := w.Host("a"), w.Host("b"), w.Host("c")
	if out, code := w.Inside(b, "join"); code != 6 || !strings.Contains(out, "no cluster answers on the local network.") {
		t.Errorf("nobody there: exit %d %s", code, out)
	}
	l.Nodes = l.Nodes[:1]
	l.Start()
	l.Nodes = []*harness.Member{a, b, c}
	out, code := "", 0
	l.WaitFor(30*time.Second, "a is found", func() bool { out, code = w.Inside(b, "join"); return code != 6 })
	if code != 2 || !strings.Contains(out, "home     ") || !strings.Contains(out, "for example: lanjobs join "+a.Peer) {
		t.Errorf("one there: exit %d %s", code, out)
	}
	l.Want(a, 0, "✓ b is in.", "approve", "-y", asks(l, b, "-y"))
	// Join by the node's name, without DNS.
	l.Want(a, 0, "✓ c is in.", "approve", "-y", asks(l, c, "b.local"))
	l.WaitFor(60*time.Second, "three vote", func() bool { v := l.Status(a); return v.Voters == 3 && l.Ready(v) == 3 })
}

// TestNetDiscoverIPv6: discovery also works without IPv4, by link-local multicast.
func TestNetDiscoverIPv6(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	l.Port = transport.DefaultPort
	for i, name := range []string{"a", "b"} {
		n := w.Host(name)
		w.Must("ip", "-n", n.Space, "-4", "addr", "flush", "dev", "eth0")
		if out, code := l.Command("ip", "-n", n.Space, "addr", "add", fmt.Sprintf("fd77::%x/64", i+1), "dev", "eth0", "nodad"); code != 0 {
			t.Skipf("no IPv6 here: %s", out)
		}
		n.Listen = fmt.Sprintf("[::]:%d", l.Port)
	}
	a, b := l.Nodes[0], l.Nodes[1]
	l.Nodes = l.Nodes[:1]
	l.Start()
	l.Nodes = []*harness.Member{a, b}
	l.WaitFor(30*time.Second, "a is found", func() bool {
		out, _ := w.Inside(b, "join", "-o", "name")
		return strings.Contains(out, "]:7420")
	})
	l.Want(a, 0, "✓ b is in.", "approve", "-y", asks(l, b, "-y"))
	l.WaitFor(30*time.Second, "b is a member", func() bool { return l.Ready(l.Status(a)) == 2 })
}
