//go:build e2e && linux

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
)

// twoMachines adds a second machine to the lab, and makes a cluster in which the first one is the only voter.
func twoMachines(l *harness.Lab, first *harness.Member) (second *harness.Member) {
	l.T.Helper()
	first.Listen = fmt.Sprintf("127.0.0.1:%d", l.Port)
	first.Peer = first.Listen
	l.Start()
	token := filepath.Join(l.Dir, "token")
	l.Write(token, l.Must(first, "token", "create", "-q"))
	second = l.Add("other", fmt.Sprintf("127.0.0.2:%d", l.Port))
	second.Spawn("join", first.Peer, "--foreground", "--token-file", token, "--node-name", second.Name, "--listen", second.Listen)
	l.WaitFor(harness.Patience, "the second machine has a copy", func() bool { return l.NodeView(second, second.Name).Role == "standby" })
	return second
}

// handsOver lets the only voter go away under a task that has neither a checkpoint nor a handler for SIGTERM.
func handsOver(l *harness.Lab, way string, voter, other *harness.Member, goAway func()) {
	l.T.Helper()
	id := l.Submit(voter, l.File(way, harness.Lease(harness.LongLease)+"\nplacement: {require: [node="+voter.Name+"]}", harness.UntilGate))
	l.Starts(way, 1, harness.Patience)
	goAway()
	l.WaitFor(harness.Patience, way+": "+other.Name+" decides alone, and has the shard back", func() bool {
		v := l.Status(other)
		return v.LeaderName == other.Name && v.Voters == 1 && l.NodeView(other, voter.Name).Running == 0
	})
	if left := voter.Tasks(); len(left) > 0 {
		l.T.Errorf("%s: processes %v are left", way, left)
	}
	l.Must(other, "cancel", id)
}

// Each way of stopping a service hands over. In between, the other machine stops, and so returns the vote to a node that has just started.
func TestProcAStoppedServiceHandsOver(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	other := twoMachines(h.Lab, h.n)
	for way, goAway := range map[string]func(){
		"stop":      func() { h.do(0, "service", "stop") },
		"uninstall": func() { h.do(0, "service", "uninstall") },
		"systemctl": func() {
			cmd := exec.Command(filepath.Join(h.Dir, "tools", "systemctl"), "--user", "stop", "lanjobs")
			cmd.Env = h.env
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
		},
	} {
		h.do(0, "service", "install", "--user")
		if _, said, code := h.CLI(other, "", "stop"); code != 0 || strings.Contains(said, "cannot") {
			t.Fatalf("exit %d: %s", code, said)
		}
		other.Restart()
		h.WaitFor(harness.Patience, "the other machine is back", func() bool { return h.Status(other).LeaderName == h.n.Name })
		handsOver(h.Lab, way, h.n, other, goAway)
	}
	if _, said, code := h.CLI(other, "", "stop"); code != 0 || !strings.Contains(said, "cannot hand over") {
		t.Errorf("the last machine: exit %d: %s", code, said)
	}
}

// A node without a service may get its signal when the network is down, so it stops when logind announces the shutdown.
func TestProcAShutdownHandsOverWithoutAService(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	bus := fakeLoginds(l, "a")["a"]
	n := l.Add("a", "")
	n.Wrap = []string{"env", "DBUS_SYSTEM_BUS_ADDRESS=" + bus.Address()}
	other := twoMachines(l, n)
	handsOver(l, "shutdown", n, other, func() {
		if err := bus.PrepareForShutdown(true); err != nil {
			t.Fatal(err)
		}
		l.WaitFor(harness.Patience, "the machine may shut down", func() bool { locks, _ := bus.Locks(); return len(locks) == 0 })
	})
}
