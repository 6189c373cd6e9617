//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// TestNetWorkerCut: a worker that loses the network stops its shard before the lease ends. Another machine continues from the last
// acknowledged checkpoint, and the worker returns by itself.
func TestNetWorkerCut(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	w.Cluster()
	id := l.Submit(l.Nodes[0], l.File("cut", harness.Lease(harness.ShortLease), harness.Steps))
	on := l.Node(l.Starts("cut", 1, 20*time.Second)[0].Node)
	l.WaitFor(20*time.Second, "some checkpoints", func() bool { return l.Ledger.Count("cut", "saved") >= 5 })
	w.Cut(on)
	l.Starts("cut", 2, 60*time.Second)
	resumed(l, "cut", on.Name)
	l.Ledger.NoOverlap(t, "cut")
	if left := on.Tasks(); len(left) > 0 {
		t.Errorf("processes %v of the cut task are alive", left)
	}
	w.Heal(on)
	l.Whole(60 * time.Second)
	l.Open("cut")
	l.Ends(on, id, task.JobSucceeded, 30*time.Second)
	l.Ledger.NoOverlap(t, "cut")
	l.Ledger.OneStart(t, "cut", 2)
}

// A leader without a connection grants and expires no leases. The others elect a new leader, running tasks continue, and
// the old leader returns as a follower.
func TestNetLeaderCutAtDefaultTempo(t *testing.T) {
	l, w := harness.LAN(t)
	w.Cluster()
	old := l.Leader()
	other := l.Others(old)[0]
	id := l.Submit(other, l.File("stays", harness.Lease(harness.LongLease)+"\nshards: 2", harness.UntilGate))
	l.Starts("stays", 2, 20*time.Second)
	l.Renewed(id, harness.LongLease)
	w.Cut(old)
	next := l.Submit(other, l.File("new", harness.Lease(harness.LongLease), "say start"))
	l.Ends(other, next, task.JobSucceeded, 40*time.Second)
	// The old leader now reports that it can change nothing.
	if _, _, code := l.CLI(old, l.File("lost", "", "say start"), "submit", "-", "--timeout", "3s"); code != 6 && code != 8 {
		t.Errorf("a leader without a majority answered a submit with exit %d", code)
	}
	w.Heal(old)
	l.Whole(60 * time.Second)
	l.Open("stays")
	l.Ends(old, id, task.JobSucceeded, 30*time.Second)
	l.Ledger.OneStart(t, "stays", 2)
	l.Ledger.OneStart(t, "new", 1)
	if lost := l.Events(other, id, "lease.expire"); len(lost) > 0 {
		t.Errorf("expired: %+v", lost)
	}
}

// TestNetOneWay: if packets pass in one direction only, there are never two executions that believe in their lease.
func TestNetOneWay(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	w.Cluster()
	for i, c := range []struct {
		name string
		cut  func(*harness.Member)
	}{{"deaf", w.Deafen}, {"mute", w.Mute}} {
		// First drop a worker's packets in one direction.
		id := l.Submit(l.Nodes[0], l.File(c.name, harness.Lease(harness.ShortLease), harness.Steps))
		on := l.Node(l.Starts(c.name, 1, 20*time.Second)[0].Node)
		l.WaitFor(20*time.Second, "a checkpoint", func() bool { return l.Ledger.Count(c.name, "saved") >= 3 })
		c.cut(on)
		l.Starts(c.name, 2, 60*time.Second)
		resumed(l, c.name, on.Name)
		w.Heal(on)
		l.Open(c.name)
		l.Ends(l.Nodes[0], id, task.JobSucceeded, 40*time.Second)
		l.Ledger.NoOverlap(t, c.name)
		l.Whole(60 * time.Second)
		// Then drop the leader's packets in one direction. The other nodes continue without it.
		old := l.Leader()
		other := l.Others(old)[i%2]
		c.cut(old)
		name := c.name + "lead"
		next := l.Submit(other, l.File(name, harness.Lease(harness.LongLease), "say start"))
		l.Ends(other, next, task.JobSucceeded, 60*time.Second)
		w.Heal(old)
		l.Whole(60 * time.Second)
		l.Ledger.OneStart(t, name, 1)
	}
}

// TestNetNewAddress: a machine that returns with a new address is found without any configuration. That includes the leader, with and
// without a restart.
func TestNetNewAddress(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	w.Cluster()
	id := l.Submit(l.Nodes[0], l.File("undisturbed", harness.Lease(harness.LongLease)+"\nshards: 2", harness.UntilGate))
	l.Starts("undisturbed", 2, 20*time.Second)
	for i, n := range []*harness.Member{l.Leader(), l.Nodes[1], l.Nodes[2]} {
		l.Renewed(id, harness.LongLease) // in real life, hours pass between two address changes
		w.Move(n, w.Addr(11+i))
		leads(l, 30*time.Second)
		l.Whole(60 * time.Second)
		addr := w.Addr(11 + i).String()
		l.WaitFor(30*time.Second, "the others know the new address", func() bool {
			for _, seen := range l.Status(l.Others(n)[0]).Nodes {
				if seen.Name == n.Name && len(seen.Addresses) > 0 && seen.Addresses[0] == fmt.Sprintf("%s:%d", addr, l.Port) {
					return true
				}
			}
			return false
		})
	}
	l.Open("undisturbed")
	l.Ends(l.Nodes[0], id, task.JobSucceeded, 40*time.Second)
	l.Ledger.OneStart(t, "undisturbed", 2)
}

// leads waits for a leader that can commit.
func leads(l *harness.Lab, limit time.Duration) {
	l.T.Helper()
	l.WaitFor(limit, "somebody leads", func() bool {
		for _, n := range l.Nodes {
			if v := l.Status(n); v.LeaderName != "" && v.Health != "no_leader" {
				return true
			}
		}
		return false
	})
}

// TestNetAllMoved: all machines return at the same time with new addresses. They find each other on the local network.
func TestNetAllMoved(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	w.Cluster()
	id := l.Submit(l.Nodes[0], l.File("kept", harness.Lease(harness.LongLease)+"\nplacement: {require: [gpu=true]}", "say start"))
	terminateAll(l)
	for i, n := range l.Nodes {
		w.Move(n, w.Addr(21+i))
		n.Flags = append(n.Flags, "--label", "gpu=true")
		n.Restart()
	}
	l.Whole(60 * time.Second)
	l.Ends(l.Nodes[2], id, task.JobSucceeded, 30*time.Second)
	l.Ledger.OneStart(t, "kept", 1)
}

func terminateAll(l *harness.Lab) {
	done := make(chan struct{})
	for _, n := range l.Nodes {
		go func() { n.Kill(15); done <- struct{}{} }()
	}
	for range l.Nodes {
		<-done
	}
}

// TestNetSwappedAddresses: two machines swap their addresses and are not mistaken for each other.
func TestNetSwappedAddresses(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	w.Cluster()
	a, b := l.Nodes[0], l.Nodes[1]
	ids := map[string]task.NodeID{}
	for _, n := range l.Nodes {
		ids[n.Name] = l.Status(n).Self
	}
	id := l.Submit(l.Nodes[2], l.File("through", harness.Lease(harness.LongLease), harness.UntilGate))
	l.Starts("through", 1, 20*time.Second)
	l.Renewed(id, harness.LongLease)
	w.Move(a, w.Addr(99)) // use a temporary address, so that no address is in use twice
	w.Move(b, w.Addr(1))
	w.Move(a, w.Addr(2))
	l.Whole(90 * time.Second)
	for _, n := range l.Nodes {
		for _, seen := range l.Status(n).Nodes {
			if ids[seen.Name] != seen.ID {
				t.Errorf("%s takes %s for %s", n.Name, seen.ID, seen.Name)
			}
		}
	}
	// Each machine runs the task that requires its name.
	for _, n := range l.Nodes {
		name := "on-" + n.Name
		job := l.Submit(l.Nodes[2], l.File(name, harness.Lease(harness.LongLease)+"\nplacement: {require: [node="+n.Name+"]}", "say start"))
		l.Ends(l.Nodes[2], job, task.JobSucceeded, 30*time.Second)
		if s := l.Ledger.Of(name, "start"); len(s) != 1 || s[0].Node != n.Name {
			t.Errorf("the job for %s ran as %+v", n.Name, s)
		}
	}
	l.Open("through")
	l.Ends(l.Nodes[2], id, task.JobSucceeded, 40*time.Second)
	l.Ledger.OneStart(t, "through", 1)
}

// TestNetBootClocks: the boot clocks of the machines differ by years. Leases do not depend on that.
func TestNetBootClocks(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	for i, name := range []string{"a", "b", "c"} {
		n := w.Host(name)
		offset := fmt.Sprint(1 + i*100_000_000)
		n.Wrap = append(n.Wrap, "unshare", "-T", "--boottime", offset, "--")
		if out, err := exec.Command("unshare", "-T", "--boottime", offset, "--", "true").CombinedOutput(); err != nil {
			t.Skipf("no time namespaces here: %s", out)
		}
	}
	l.Start()
	movesOnce(l, "uptimes", harness.ShortLease)
}

// movesOnce lets a job run for a while, then takes its machine away and waits until it continues on another one.
func movesOnce(l *harness.Lab, job string, ttl time.Duration) {
	l.T.Helper()
	id := l.Submit(l.Nodes[0], l.File(job, harness.Lease(ttl), harness.Steps))
	on := l.Node(l.Starts(job, 1, 30*time.Second)[0].Node)
	renewedFor(l, l.Nodes[0], id, 1, ttl.Milliseconds()*5/4)
	awaitSaved(l, job, 5)
	if n := l.Ledger.Count(job, "start"); n != 1 {
		l.T.Errorf("%d starts without any fault", n)
	}
	on.Poweroff()
	l.Starts(job, 2, 60*time.Second)
	resumed(l, job, on.Name)
	l.Ledger.NoOverlap(l.T, job)
	l.Open(job)
	l.Ends(l.Others(on)[0], id, task.JobSucceeded, 40*time.Second)
}

// TestNetWallClocks: wall clocks that differ by days, or change while a node runs, change no decision.
func TestNetWallClocks(t *testing.T) {
	tier.Long(t) // chaos or cli/tests/compat checks the same
	t.Parallel()
	l, w := harness.LAN(t)
	skew := buildSkew(t, l.Dir)
	for i, name := range []string{"a", "b", "c"} {
		n := w.Host(name)
		file := filepath.Join(l.Dir, name+".clock")
		l.Write(file, fmt.Sprintf("%d\n", []int{0, -3 * 86400, 5 * 86400}[i]))
		n.Wrap = append(n.Wrap, skew, file)
	}
	l.Start()
	l.Write(filepath.Join(l.Dir, "a.clock"), "400000000\n")
	movesOnce(l, "dates", 2*harness.ShortLease) // a traced program is slow
}

// buildSkew compiles the program that gives a process and its children another wall clock.
func buildSkew(t *testing.T, dir string) string {
	t.Helper()
	cc, err := exec.LookPath("gcc")
	if err != nil {
		t.Skip("clocks of processes are shifted by a program in C: no compiler here")
	}
	source, err := filepath.Abs(filepath.Join(repo.Root, "testdata", "skew.c"))
	if err != nil {
		t.Fatal(err)
	}
	exe := filepath.Join(dir, "skew")
	if out, err := exec.Command(cc, "-O1", "-o", exe, source).CombinedOutput(); err != nil {
		t.Skipf("the clock tracer does not build here: %s", out)
	}
	file := filepath.Join(dir, "clock")
	if err := os.WriteFile(file, []byte("0\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := exec.Command(exe, file, "true").Run(); err != nil {
		t.Skipf("tracing is not allowed here: %v", err)
	}
	return exe
}
