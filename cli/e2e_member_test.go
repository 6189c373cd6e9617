//go:build e2e && linux

package cli_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// notices returns a node's notices about its own machine.
func (l *lab) notices(n *member) string { return strings.Join(l.status(n).Notices, "\n") }

// says waits until a node's status has a notice with some words.
func (l *lab) says(n *member, limit time.Duration, words string) {
	l.t.Helper()
	l.waitFor(limit, fmt.Sprintf("status on %s says %q", n.name, words), func() bool { return strings.Contains(l.notices(n), words) })
}

// logged reports whether a node's log contains some words.
func (n *member) logged(words string) bool {
	text, _ := os.ReadFile(n.log)
	return strings.Contains(string(text), words)
}

// readies waits until a node sees the given number of ready machines and three voters that answer.
func (l *lab) readies(n *member, want int, limit time.Duration) {
	l.t.Helper()
	l.waitFor(limit, fmt.Sprintf("%s sees %d ready machines", n.name, want), func() bool {
		v := l.status(n)
		return v.Health == "healthy" && l.ready(v) == want && len(v.Nodes) == want && v.Voters == min(want|1, 3)
	})
}

// gossipKey returns the key for gossip in a node's data folder.
func (n *member) gossipKey() string {
	text, _ := os.ReadFile(filepath.Join(n.dir, "identity.json"))
	var self identity.Identity
	_ = json.Unmarshal(text, &self)
	return string(self.Cluster.GossipKey)
}

// TestProcRemoved: a removed machine loses access at once. It stops its tasks and Raft long before its leases end, says what happened and
// what to type, and can join again with that command.
func TestProcRemoved(t *testing.T) {
	t.Parallel()
	l := cluster(t)
	out := l.others(l.leader())[0]
	stay := l.others(out)
	was, key := l.status(out).Self, out.gossipKey()
	l.submit(stay[0], l.file("ends", lease(longLease)+"\nplacement: {require: [node="+out.name+"]}", untilGate))
	l.starts("ends", 1, 20*time.Second)
	l.must(stay[0], "node", "rm", out.name, "--yes")
	l.says(out, 10*time.Second, "This machine was removed from \"home\"")
	if text := l.notices(out); !strings.Contains(text, "lanjobs join MACHINE --replace") {
		t.Errorf("status does not say what to type: %s", text)
	}
	l.waitFor(20*time.Second, "what ran there is stopped", func() bool { return len(out.tasks()) == 0 })
	if !out.logged("This machine was removed") {
		t.Error("its log does not say so")
	}
	if _, diag, code := l.cli(out, l.file("no", "", "say start"), "submit", "-"); code == 0 || !strings.Contains(diag, "was removed") {
		t.Errorf("a submit there: exit %d %s", code, diag)
	}
	l.waitFor(30*time.Second, "the others go on without it", func() bool {
		v := l.status(stay[1])
		return v.Health == "healthy" && len(v.Nodes) == 2 && v.Voters == 1
	})
	l.waitFor(30*time.Second, "the others have another gossip key", func() bool {
		return stay[0].gossipKey() != key && stay[0].gossipKey() == stay[1].gossipKey()
	})
	if out.gossipKey() != key {
		t.Error("the removed machine has a new gossip key")
	}
	token := filepath.Join(l.dir, "again")
	if err := os.WriteFile(token, []byte(l.must(stay[0], "token", "create", "-q")), 0o600); err != nil {
		t.Fatal(err)
	}
	out.spawn("join", stay[0].peer, "--foreground", "--replace", "--token-file", token, "--node-name", out.name, "--listen", out.listen)
	l.readies(stay[0], 3, 60*time.Second)
	l.waitFor(20*time.Second, "it is a new member", func() bool { v := l.status(out); return v.Health == "healthy" && v.Self != was && len(v.Notices) == 0 })
}

// TestProcRemovedWhileAway: a machine that was removed while it was off learns that from the first member that it asks.
func TestProcRemovedWhileAway(t *testing.T) {
	t.Parallel()
	l := cluster(t)
	out := l.others(l.leader())[0]
	stay := l.others(out)
	out.kill(syscall.SIGKILL)
	l.waitFor(30*time.Second, "it is missed", func() bool { return l.status(stay[0]).Health == "degraded" })
	l.must(stay[0], "node", "rm", out.name, "--yes")
	out.restart()
	l.says(out, 30*time.Second, "This machine was removed from \"home\", says")
	l.waitFor(10*time.Second, "its Raft has ended", func() bool { return out.logged("removed") && l.status(out).Health == "no_leader" })
	l.waitFor(30*time.Second, "the others go on without it", func() bool {
		v := l.status(stay[1])
		return v.Health == "healthy" && len(v.Nodes) == 2
	})
}

// copyOf copies a node's data folder and gives the copy another address. If whole is set, the copy looks like a clone of the whole machine.
func (l *lab) copyOf(n *member, name, listen string, whole bool) *member {
	l.t.Helper()
	c := l.add(name, listen)
	if out, err := exec.Command("cp", "-r", n.dir, c.dir).CombinedOutput(); err != nil {
		l.t.Logf("cp: %s", out) // cp may fail on sockets, which does not matter
	}
	if !whole {
		return c
	}
	file := filepath.Join(c.dir, "identity.json")
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, bytes.Replace(text, []byte(strconv.Quote(n.dir)), []byte(strconv.Quote(c.dir)), 1), 0o600)
	}
	if err != nil {
		l.t.Fatal(err)
	}
	return c
}

// TestProcCopiedFolder: a copy of a data folder that starts beside its original is refused before it takes part in anything. Both machines
// say so.
func TestProcCopiedFolder(t *testing.T) {
	t.Parallel()
	l := cluster(t)
	n := l.others(l.leader())[0]
	id := l.submit(n, l.file("undisturbed", lease(longLease)+"\nplacement: {require: [node="+n.name+"]}", untilGate))
	l.starts("undisturbed", 1, 20*time.Second)
	c := l.copyOf(n, "copy", fmt.Sprintf("127.0.0.9:%d", l.port), true)
	c.restart()
	select {
	case <-c.gone:
	case <-time.After(patience):
		t.Fatal("the copy runs")
	}
	if !c.logged("Another machine runs as this node") || !c.logged(n.listen) || !c.logged("lanjobs join MACHINE --replace") {
		t.Error("the copy does not say why it ended")
	}
	l.says(n, 10*time.Second, fmt.Sprintf("A copy of this machine's data folder was started at 127.0.0.9:%d", l.port))
	l.open("undisturbed")
	l.ends(n, id, task.JobSucceeded, 30*time.Second)
	l.ledger.oneStart(t, "undisturbed", 1)
	// The node whose folder was copied can still restart.
	n.kill(syscall.SIGKILL)
	n.restart()
	l.readies(n, 3, 60*time.Second)
}

// TestProcCopyOfTheOnlyMachine: a copy beside its original is refused even if there is no other member.
func TestProcCopyOfTheOnlyMachine(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	l.found("a")
	n := l.nodes[0]
	c := l.copyOf(n, "copy", fmt.Sprintf("127.0.0.9:%d", l.port), false)
	c.restart()
	<-c.gone
	if !c.logged("this data folder is a copy: "+c.dir) || !c.logged("If "+n.dir+" is no longer used") {
		t.Error("the copy does not say why it ended")
	}
	if v := l.status(n); v.Health != "healthy" {
		t.Errorf("the original is %s", v.Health)
	}
}

// TestProcCopiedFolderDetectedLater: a copy starts while its original cannot be reached. When they meet, the one that started later stops, and both say
// so.
func TestProcCopiedFolderDetectedLater(t *testing.T) {
	t.Parallel()
	l := cluster(t)
	n := l.others(l.leader())[0]
	other := l.others(n)[0]
	n.freeze()
	l.waitFor(30*time.Second, "the original is silent", func() bool { return l.status(other).Health == "degraded" })
	c := l.copyOf(n, "copy", fmt.Sprintf("127.0.0.9:%d", l.port), true)
	c.restart()
	l.waitFor(60*time.Second, "the copy is taken for it", func() bool { return l.status(other).Health == "healthy" })
	n.thaw()
	l.says(c, 60*time.Second, "Another machine runs as this node")
	l.says(n, 60*time.Second, "A copy of this machine's data folder")
	l.waitFor(30*time.Second, "the cluster goes on", func() bool {
		v := l.status(other)
		return v.LeaderName != "" && v.Voters == 3
	})
}

// TestProcLostLog: a machine that has lost its Raft log does not vote under its old name. It returns by itself as a new member and gets all
// data from the others.
func TestProcLostLog(t *testing.T) {
	t.Parallel()
	l := cluster(t)
	n := l.others(l.leader())[0]
	other := l.others(n)[0]
	id := l.submit(other, l.file("known", lease(longLease), "say start"))
	l.ends(other, id, task.JobSucceeded, 30*time.Second)
	was := l.status(n).Self
	n.kill(syscall.SIGKILL)
	if err := os.Truncate(filepath.Join(n.dir, "raft", "raft.db"), 0); err != nil {
		t.Fatal(err)
	}
	n.restart()
	l.says(n, 30*time.Second, "log of the cluster was lost")
	l.readies(other, 3, 60*time.Second)
	l.readies(n, 3, 30*time.Second)
	if v := l.status(n); v.Self == was || v.SelfName != n.name {
		t.Errorf("it came back as %s (%s), it was %s", v.Self, v.SelfName, was)
	}
	if _, err := os.Stat(filepath.Join(n.dir, "raft.lost-1", "raft.db")); err != nil {
		t.Errorf("what was left of the log is not kept: %v", err)
	}
	if j := l.job(n, id); j.State != task.JobSucceeded {
		t.Errorf("it shows the job as %q", j.State)
	}
	// The next start is a normal one.
	n.kill(syscall.SIGKILL)
	n.restart()
	l.waitFor(30*time.Second, "it starts as what it became", func() bool { v := l.status(n); return v.Health == "healthy" && len(v.Notices) == 0 })
}

// TestProcWorkerCommands: a machine that joined with --worker has no ledger. Its owner can still check, stop, start and remove it, even
// if no leader answers.
func TestProcWorkerCommands(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	l.found("a")
	a, w := l.nodes[0], l.add("w", fmt.Sprintf("127.0.0.2:%d", l.port))
	token := strings.TrimSpace(l.must(a, "token", "create", "-q"))
	w.spawn("join", a.peer, "--worker", "--foreground", "--token", token, "--node-name", w.name, "--listen", w.listen, "--label", "disk=big")
	l.waitFor(30*time.Second, "the worker is ready", func() bool { return l.ready(l.status(w)) == 2 })
	badQuorum := func() bool {
		out, _, _ := l.cli(w, "", "doctor")
		return regexp.MustCompile(`bad +quorum`).MatchString(out)
	}
	if badQuorum() {
		t.Error("doctor reports a problem with the quorum of a healthy cluster")
	}
	l.want(w, 7, "no copy", "recover", "--dry-run")
	l.want(w, 7, "--label", "node", "label", "w", "disk-")

	a.kill(syscall.SIGKILL)
	l.want(w, 6, "no leader", "status")
	if !badQuorum() {
		t.Error("doctor does not report that there is no leader")
	}
	l.must(w, "stop")
	a.restart()
	t.Cleanup(func() { l.cli(w, "", "stop") })
	l.want(w, 0, "is ready", "restart")

	// A wrong setting is refused before the node is stopped.
	l.want(w, 2, "no-such-user", "restart", "--run-as", "no-such-user")
	l.want(w, 2, "set by lanjobs", "restart", "--label", "os=plan9")
	l.want(w, 2, "a b=c", "restart", "--label", "a b=c")
	l.want(w, 2, "KEY=VALUE", "service", "install", "--user", "--dry-run", "--label", "gpu")
	l.want(w, 0, "disk=big", "node", "show", "w")

	// A removed machine must not wait for the leader to acknowledge the end of its tasks.
	l.submit(a, l.file("work", lease(longLease)+"\nplacement: {require: [node=w]}", steps))
	l.saved("work", 1)
	l.must(a, "node", "rm", "w", "--yes")
	l.says(w, 30*time.Second, "was removed")
	l.must(w, "leave", "--yes", "--timeout", "20s")
}
