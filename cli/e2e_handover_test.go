//go:build e2e && linux

package cli_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// twoMachines adds a second machine to the lab, and makes a cluster in which the first one is the only voter.
func (l *lab) twoMachines(first *member) (second *member) {
	l.t.Helper()
	first.listen = fmt.Sprintf("127.0.0.1:%d", l.port)
	first.peer = first.listen
	l.start()
	token := filepath.Join(l.dir, "token")
	l.write(token, l.must(first, "token", "create", "-q"))
	second = l.add("other", fmt.Sprintf("127.0.0.2:%d", l.port))
	second.spawn("join", first.peer, "--foreground", "--token-file", token, "--node-name", second.name, "--listen", second.listen)
	l.waitFor(patience, "the second machine has a copy", func() bool { return l.nodeView(second, second.name).Role == "standby" })
	return second
}

// handsOver lets the only voter go away under a task that has neither a checkpoint nor a handler for SIGTERM.
func (l *lab) handsOver(way string, voter, other *member, goAway func()) {
	l.t.Helper()
	id := l.submit(voter, l.file(way, lease(longLease)+"\nplacement: {require: [node="+voter.name+"]}", untilGate))
	l.starts(way, 1, patience)
	goAway()
	l.waitFor(patience, way+": "+other.name+" decides alone, and has the shard back", func() bool {
		v := l.status(other)
		return v.LeaderName == other.name && v.Voters == 1 && l.nodeView(other, voter.name).Running == 0
	})
	if left := voter.tasks(); len(left) > 0 {
		l.t.Errorf("%s: processes %v are left", way, left)
	}
	l.must(other, "cancel", id)
}

// Each way of stopping a service hands over. In between, the other machine stops, and so returns the vote to a node that has just started.
func TestProcAStoppedServiceHandsOver(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	other := h.twoMachines(h.n)
	for way, goAway := range map[string]func(){
		"stop":      func() { h.do(0, "service", "stop") },
		"uninstall": func() { h.do(0, "service", "uninstall") },
		"systemctl": func() {
			cmd := exec.Command(filepath.Join(h.dir, "tools", "systemctl"), "--user", "stop", "lanjobs")
			cmd.Env = h.env
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
		},
	} {
		h.do(0, "service", "install", "--user")
		if _, said, code := h.cli(other, "", "stop"); code != 0 || strings.Contains(said, "cannot") {
			t.Fatalf("exit %d: %s", code, said)
		}
		other.restart()
		h.waitFor(patience, "the other machine is back", func() bool { return h.status(other).LeaderName == h.n.name })
		h.handsOver(way, h.n, other, goAway)
	}
	if _, said, code := h.cli(other, "", "stop"); code != 0 || !strings.Contains(said, "cannot hand over") {
		t.Errorf("the last machine: exit %d: %s", code, said)
	}
}

// A node without a service may get its signal when the network is down, so it stops when logind announces the shutdown.
func TestProcAShutdownHandsOverWithoutAService(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	bus := l.fakeLoginds("a")["a"]
	n := l.add("a", "")
	n.wrap = []string{"env", "DBUS_SYSTEM_BUS_ADDRESS=" + bus.Address()}
	other := l.twoMachines(n)
	l.handsOver("shutdown", n, other, func() {
		if err := bus.PrepareForShutdown(true); err != nil {
			t.Fatal(err)
		}
		l.waitFor(patience, "the machine may shut down", func() bool { locks, _ := bus.Locks(); return len(locks) == 0 })
	})
}
