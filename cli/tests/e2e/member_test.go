//go:build e2e && linux

package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/transport/identity"
)

// notices returns a node's notices about its own machine.
func notices(l *harness.Lab, n *harness.Member) string {
	return strings.Join(l.Status(n).Notices, "\n")
}

// says waits until a node's status has a notice with some words.
func says(l *harness.Lab, n *harness.Member, limit time.Duration, words string) {
	l.T.Helper()
	l.WaitFor(limit, fmt.Sprintf("status on %s says %q", n.Name, words), func() bool { return strings.Contains(notices(l, n), words) })
}

// readies waits until a node sees the given number of ready machines and three voters that answer.
func readies(l *harness.Lab, n *harness.Member, want int, limit time.Duration) {
	l.T.Helper()
	l.WaitFor(limit, fmt.Sprintf("%s sees %d ready machines", n.Name, want), func() bool {
		v := l.Status(n)
		return v.Health == "healthy" && l.Ready(v) == want && len(v.Nodes) == want && v.Voters == min(want|1, 3)
	})
}

// gossipKey returns the key for gossip in a node's data folder.
func gossipKey(n *harness.Member) string {
	text, _ := os.ReadFile(filepath.Join(n.Dir, "identity.json"))
	var self identity.Identity
	_ = json.Unmarshal(text, &self)
	return string(self.Cluster.GossipKey)
}

// TestProcRemoved: a removed machine loses access at once. It stops its tasks and Raft long before its leases end, says what happened and
// what to type, and can join again with that command.
func TestProcRemoved(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	out := l.Others(l.Leader())[0]
	stay := l.Others(out)
	was, key := l.Status(out).Self, gossipKey(out)
	l.Submit(stay[0], l.File("ends", harness.Lease(harness.LongLease)+"\nplacement: {require: [node="+out.Name+"]}", harness.UntilGate))
	l.Starts("ends", 1, 20*time.Second)
	l.Must(stay[0], "node", "rm", out.Name, "--yes")
	says(l, out, 10*time.Second, "This machine was removed from \"home\"")
	if text := notices(l, out); !strings.Contains(text, "lanjobs join MACHINE --replace") {
		t.Errorf("status does not say what to type: %s", text)
	}
	l.WaitFor(20*time.Second, "what ran there is stopped", func() bool { return len(out.Tasks()) == 0 })
	if !out.Logged("This machine was removed") {
		t.Error("its log does not say so")
	}
	if _, diag, code := l.CLI(out, l.File("no", "", "say start"), "submit", "-"); code == 0 || !strings.Contains(diag, "was removed") {
		t.Errorf("a submit there: exit %d %s", code, diag)
	}
	l.WaitFor(30*time.Second, "the others go on without it", func() bool {
		v := l.Status(stay[1])
		return v.Health == "healthy" && len(v.Nodes) == 2 && v.Voters == 1
	})
	l.WaitFor(30*time.Second, "the others have another gossip key", func() bool {
		return gossipKey(stay[0]) != key && gossipKey(stay[0]) == gossipKey(stay[1])
	})
	if gossipKey(out) != key {
		t.Error("the removed machine has a new gossip key")
	}
	token := filepath.Join(l.Dir, "again")
	if err := os.WriteFile(token, []byte(l.Must(stay[0], "token", "create", "-q")), 0o600); err != nil {
		t.Fatal(err)
	}
	out.Spawn("join", stay[0].Peer, "--foreground", "--replace", "--token-file", token, "--node-name", out.Name, "--listen", out.Listen)
	readies(l, stay[0], 3, 60*time.Second)
	l.WaitFor(20*time.Second, "it is a new member", func() bool { v := l.Status(out); return v.Health == "healthy" && v.Self != was && len(v.Notices) == 0 })
}

// TestProcRemovedWhileAway: a machine that was removed while it was off learns that from the first member that it asks.
func TestProcRemovedWhileAway(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	out := l.Others(l.Leader())[0]
	stay := l.Others(out)
	out.Kill(syscall.SIGKILL)
	l.WaitFor(30*time.Second, "it is missed", func() bool { return l.Status(stay[0]).Health == "degraded" })
	l.Must(stay[0], "node", "rm", out.Name, "--yes")
	out.Restart()
	says(l, out, 30*time.Second, "This machine was removed from \"home\", says")
	l.WaitFor(10*time.Second, "its Raft has ended", func() bool { return out.Logged("removed") && l.Status(out).Health == "no_leader" })
	l.WaitFor(30*time.Second, "the others go on without it", func() bool {
		v := l.Status(stay[1])
		return v.Health == "healthy" && len(v.Nodes) == 2
	})
}

// copyOf copies a node's data folder and gives the copy another address. If whole is set, the copy looks like a clone of the whole machine.
func copyOf(l *harness.Lab, n *harness.Member, name, listen string, whole bool) *harness.Member {
	l.T.Helper()
	c := l.Add(name, listen)
	if out, err := exec.Command("cp", "-r", n.Dir, c.Dir).CombinedOutput(); err != nil {
		l.T.Logf("cp: %s", out) // cp may fail on sockets, which does not matter
	}
	if !whole {
		return c
	}
	file := filepath.Join(c.Dir, "identity.json")
	text, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, bytes.Replace(text, []byte(strconv.Quote(n.Dir)), []byte(strconv.Quote(c.Dir)), 1), 0o600)
	}
	if err != nil {
		l.T.Fatal(err)
	}
	return c
}

// TestProcCopiedFolder: a copy of a data folder that starts beside its original is refused before it takes part in anything. Both machines
// say so.
func TestProcCopiedFolder(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	n := l.Others(l.Leader())[0]
	id := l.Submit(n, l.File("undisturbed", harness.Lease(harness.LongLease)+"\nplacement: {require: [node="+n.Name+"]}", harness.UntilGate))
	l.Starts("undisturbed", 1, 20*time.Second)
	c := copyOf(l, n, "copy", fmt.Sprintf("127.0.0.9:%d", l.Port), true)
	c.Restart()
	select {
	case <-c.Gone:
	case <-time.After(harness.Patience):
		t.Fatal("the copy runs")
	}
	if !c.Logged("Another machine runs as this node") || !c.Logged(n.Listen) || !c.Logged("To make this machine a separate node: lanjobs join 127.") {
		t.Error("the copy does not say why it ended")
	}
	says(l, n, 10*time.Second, fmt.Sprintf("A copy of this machine's data folder was started at 127.0.0.9:%d", l.Port))
	l.Open("undisturbed")
	l.Ends(n, id, task.JobSucceeded, 30*time.Second)
	l.Ledger.OneStart(t, "undisturbed", 1)
	// The node whose folder was copied can still restart.
	n.Kill(syscall.SIGKILL)
	n.Restart()
	readies(l, n, 3, 60*time.Second)
}

// TestProcCopyNeverLeavesForItsOriginal: the copy starts first, and more often than the original. It leaves, and the original works on.
// When the original leaves, the member goes.
func TestProcCopyNeverLeavesForItsOriginal(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	n := l.Others(l.Leader())[0]
	other := l.Others(n)[0]
	n.Kill(syscall.SIGKILL)
	c := copyOf(l, n, "copy", fmt.Sprintf("127.0.0.9:%d", l.Port), true)
	startAndWork := func(machine *harness.Member) {
		machine.Restart()
		readies(l, machine, 3, 60*time.Second)
		id := l.Submit(machine, l.File("there", "placement: {require: [node="+n.Name+"]}", "true"))
		l.Ends(machine, id, task.JobSucceeded, 60*time.Second)
	}
	startAndWork(c)
	n.Restart()
	n.Wait()
	if !n.Logged("Type there, not here: lanjobs join 127.") {
		t.Error("the original does not send the user to the copy")
	}
	says(l, c, 10*time.Second, "This machine has a copy of the data folder")
	for range 2 {
		c.Kill(syscall.SIGTERM)
		startAndWork(c)
	}
	if out, diag, code := l.CLI(c, "", "leave", "--yes"); code != 0 || !strings.Contains(out+diag, n.Name+" is still a member") {
		t.Fatalf("exit %d: %s%s", code, out, diag)
	}
	startAndWork(n)
	if _, diag, code := l.CLI(n, "", "leave", "--yes"); code != 0 {
		t.Fatalf("exit %d: %s", code, diag)
	}
	l.WaitFor(harness.Patience, "the member has left", func() bool { return len(l.Status(other).Nodes) == 2 })
}

// TestProcCopyOfTheOnlyMachine: a copy beside its original is refused even if there is no other member.
func TestProcCopyOfTheOnlyMachine(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	n := l.Nodes[0]
	c := copyOf(l, n, "copy", fmt.Sprintf("127.0.0.9:%d", l.Port), false)
	c.Restart()
	<-c.Gone
	if !c.Logged("this data folder is a copy: "+c.Dir) || !c.Logged("If "+n.Dir+" is no longer used") {
		t.Error("the copy does not say why it ended")
	}
	if v := l.Status(n); v.Health != "healthy" {
		t.Errorf("the original is %s", v.Health)
	}
}

// TestProcCopiedFolderDetectedLater: a copy starts while its original cannot be reached. When they meet, the one that started later stops, and both say
// so.
func TestProcCopiedFolderDetectedLater(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	n := l.Others(l.Leader())[0]
	other := l.Others(n)[0]
	n.Freeze()
	l.WaitFor(30*time.Second, "the original is silent", func() bool { return l.Status(other).Health == "degraded" })
	c := copyOf(l, n, "copy", fmt.Sprintf("127.0.0.9:%d", l.Port), true)
	c.Restart()
	l.WaitFor(60*time.Second, "the copy is taken for it", func() bool { return l.Status(other).Health == "healthy" })
	n.Thaw()
	says(l, c, 60*time.Second, "Another machine runs as this node")
	says(l, n, 60*time.Second, "A copy of this machine's data folder")
	l.WaitFor(30*time.Second, "the cluster goes on", func() bool {
		v := l.Status(other)
		return v.LeaderName != "" && v.Voters == 3
	})
	// The copy has registered with a later start. The original gets work again all the same.
	id := l.Submit(other, l.File("there", "placement: {require: [node="+n.Name+"]}", "true"))
	l.Ends(other, id, task.JobSucceeded, 4*time.Minute)
	l.WaitFor(time.Minute, "the members dial the original", func() bool { return slices.Contains(l.NodeView(other, n.Name).Addresses, n.Listen) })
	says(l, n, 60*time.Second, "A copy of this machine's data folder")
}

// TestProcStaleCopyGivesWay: an earlier copy starts while no member answers. Its counters are behind, so it seems to have started first,
// but the ledger refuses it. The original keeps its task.
func TestProcStaleCopyGivesWay(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	n := l.Others(l.Leader())[0]
	members := append(l.Others(n), n)
	c := copyOf(l, n, "copy", fmt.Sprintf("127.0.0.9:%d", l.Port), true)
	for range 2 {
		n.Kill(syscall.SIGTERM)
		n.Restart()
		readies(l, n, 3, 60*time.Second)
	}
	id := l.Submit(n, l.File("undisturbed", harness.Lease(harness.LongLease)+"\nplacement: {require: [node="+n.Name+"]}", harness.UntilGate))
	l.Starts("undisturbed", 1, 60*time.Second)
	for _, m := range members {
		m.Freeze()
	}
	c.Restart()
	l.WaitFor(harness.Patience, "the copy runs", func() bool { return c.Logged("node runs") })
	for _, m := range members {
		m.Thaw()
	}
	const staysOut = "Another machine runs as this node"
	l.WaitFor(2*time.Minute, "one of the two stays out", func() bool { return c.Logged(staysOut) || n.Logged(staysOut) })
	if n.Logged(staysOut) {
		t.Fatal("the original stays out")
	}
	says(l, n, 60*time.Second, "A copy of this machine's data folder")
	l.Open("undisturbed")
	l.Ends(n, id, task.JobSucceeded, 60*time.Second)
	l.Ledger.OneStart(t, "undisturbed", 1)
	l.WaitFor(harness.Patience, "the copy has left gossip", func() bool {
		port, err := net.ListenPacket("udp", c.Listen)
		return err == nil && port.Close() == nil
	})
}

// TestProcLostLog: a machine that has lost its Raft log does not vote under its old name. It returns by itself as a new member and gets all
// data from the others.
func TestProcLostLog(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	n := l.Others(l.Leader())[0]
	other := l.Others(n)[0]
	id := l.Submit(other, l.File("known", harness.Lease(harness.LongLease), "say start"))
	l.Ends(other, id, task.JobSucceeded, 30*time.Second)
	was := l.Status(n).Self
	n.Kill(syscall.SIGKILL)
	if err := os.Truncate(filepath.Join(n.Dir, "raft", "raft.db"), 0); err != nil {
		t.Fatal(err)
	}
	n.Restart()
	says(l, n, 30*time.Second, "log of the cluster was lost")
	readies(l, other, 3, 60*time.Second)
	readies(l, n, 3, 30*time.Second)
	if v := l.Status(n); v.Self == was || v.SelfName != n.Name {
		t.Errorf("it came back as %s (%s), it was %s", v.Self, v.SelfName, was)
	}
	if _, err := os.Stat(filepath.Join(n.Dir, "raft.lost-1", "raft.db")); err != nil {
		t.Errorf("what was left of the log is not kept: %v", err)
	}
	if j := l.Job(n, id); j.State != task.JobSucceeded {
		t.Errorf("it shows the job as %q", j.State)
	}
	// The next start is a normal one.
	n.Kill(syscall.SIGKILL)
	n.Restart()
	l.WaitFor(30*time.Second, "it starts as what it became", func() bool { v := l.Status(n); return v.Health == "healthy" && len(v.Notices) == 0 })
}

// TestProcWorkerCommands: a machine that joined with --worker has no ledger. Its owner can still check, stop, start and remove it, even
// if no leader answers.
func TestProcWorkerCommands(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	a, w := l.Nodes[0], l.Add("w", fmt.Sprintf("127.0.0.2:%d", l.Port))
	token := strings.TrimSpace(l.Must(a, "token", "create", "-q"))
	w.Spawn("join", a.Peer, "--worker", "--foreground", "--token", token, "--node-name", w.Name, "--listen", w.Listen, "--label", "disk=big")
	l.WaitFor(30*time.Second, "the worker is ready", func() bool { return l.Ready(l.Status(w)) == 2 })
	badQuorum := func() bool {
		out, _, _ := l.CLI(w, "", "doctor")
		return regexp.MustCompile(`bad +quorum`).MatchString(out)
	}
	if badQuorum() {
		t.Error("doctor reports a problem with the quorum of a healthy cluster")
	}
	l.Want(w, 7, "no copy", "recover", "--dry-run")
	l.Want(w, 7, "--label", "node", "label", "w", "disk-")

	a.Kill(syscall.SIGKILL)
	l.Want(w, 6, "no leader", "status")
	if !badQuorum() {
		t.Error("doctor does not report that there is no leader")
	}
	l.Must(w, "stop")
	a.Restart()
	t.Cleanup(func() { l.CLI(w, "", "stop") })
	l.Want(w, 0, "is ready", "restart")

	// A wrong setting is refused before the node is stopped.
	l.Want(w, 2, "no-such-user", "restart", "--run-as", "no-such-user")
	l.Want(w, 2, "set by lanjobs", "restart", "--label", "os=plan9")
	l.Want(w, 2, "a b=c", "restart", "--label", "a b=c")
	l.Want(w, 2, "KEY=VALUE", "service", "install", "--user", "--dry-run", "--label", "gpu")
	l.Want(w, 0, "disk=big", "node", "show", "w")

	// A removed machine must not wait for the leader to acknowledge the end of its tasks.
	l.Submit(a, l.File("work", harness.Lease(harness.LongLease)+"\nplacement: {require: [node=w]}", harness.Steps))
	awaitSaved(l, "work", 1)
	l.Must(a, "node", "rm", "w", "--yes")
	says(l, w, 30*time.Second, "was removed")
	l.Must(w, "leave", "--yes", "--timeout", "20s")
}
