//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/format/legacy"
	"lanjobs/task/system/systemtest/tier"
)

// clusterOf starts the voters a, b and c with an earlier version, and with its commands.
func clusterOf(t *testing.T, old harness.Build) *harness.Lab {
	l := harness.NewLab(t)
	today := l.Exe
	l.Exe = old.Exe
	l.Found("a", "b", "c")
	l.Exe = today
	for _, n := range l.Nodes {
		n.Exe = old.Exe
	}
	return l
}

// TestProcUpgradeWorkersFirst: the leader is last, and each agent is killed. Running tasks stay with the guards of the earlier version.
func TestProcUpgradeWorkersFirst(t *testing.T) {
	harness.EachCommit(t, harness.Mixing(t), func(t *testing.T, commit string) { rollingUpgrade(t, harness.Release(t, commit), syscall.SIGKILL) })
}

// TestProcUpgradeLeaderFirst: the leader is first, and each agent is stopped. Running tasks are returned with their last checkpoint.
func TestProcUpgradeLeaderFirst(t *testing.T) {
	tier.Long(t) // it varies TestProcUpgradeWorkersFirst
	harness.EachCommit(t, harness.Mixing(t), func(t *testing.T, commit string) { rollingUpgrade(t, harness.Release(t, commit), syscall.SIGTERM) })
}

// Without the refusal, the earlier node would start, fail to register, and let its job wait for ever.
func TestProcEarlierReleaseRefusesTheFolderOfARunWithoutANode(t *testing.T) {
	t.Parallel()
	old := harness.Release(t, harness.NewestBelow(t, fsm.Level))
	l := harness.NewLab(t)
	n := l.Add("a", "")
	l.Must(n, "run", "--local", "--", "true")
	l.Using(old.Exe).Want(n, int(exit.Conflict), "was written by", "run", "--local", "--timeout", "1m", "--", "true")
}

// everyPair runs everyday commands of both versions against every node.
func everyPair(l *harness.Lab, old harness.Build) {
	l.T.Helper()
	l.Write(filepath.Join(l.Dir, "in.txt"), "sent along")
	l.Write(filepath.Join(l.Dir, "pair.yaml"), "name: pair\nschedule: {every: 300d}\nrun: echo scheduled\n")
	for _, with := range []*harness.Lab{l.Using(old.Exe), l} {
		for _, n := range l.Nodes {
			_ = os.Remove(filepath.Join(l.Dir, "out.txt"))
			other := l.Others(n)[0]
			if out := with.Must(n, "run", "--on", other.Name, "--files", "in.txt", "--results", "out.txt", "--", "sh", "-c", "tee out.txt < in.txt"); out != "sent along" || repo.ReadText(l.T, l.Dir, "out.txt") != out {
				l.T.Errorf("%s at %s printed %q, or brought another file back", with.Exe, n.Name, out)
			}
			for _, command := range []string{"submit pair.yaml", "schedule show pair", "schedule show pair --file -o json", "ls", "node ls", "events"} {
				with.Must(n, strings.Fields(command)...)
			}
		}
	}
}

// The level rises with the last machine, whichever version leads, and whichever version a machine had when it joined.
func TestProcLevelWaitsForTheLastUpgrade(t *testing.T) {
	t.Parallel()
	old := harness.Release(t, harness.Newest(t))
	l := clusterOf(t, old)
	upgrade := func(n *harness.Member) {
		n.Kill(syscall.SIGTERM)
		n.Exe = ""
		n.Restart()
		upgraded(l, n)
	}
	leader := l.Leader()
	first, second := l.Others(leader)[0], l.Others(leader)[1]
	upgrade(first)

	// A new machine joins through the old leader, and a machine of the old version that only works.
	worker := l.Add("w", fmt.Sprintf("127.0.0.4:%d", l.Port))
	worker.Exe = old.Exe
	for _, n := range []*harness.Member{worker, l.Add("d", fmt.Sprintf("127.0.0.5:%d", l.Port))} {
		n.Spawn("join", leader.Peer, "--foreground", "--worker", "--token", l.Must(leader, "token", "create", "-q"), "--node-name", n.Name, "--listen", n.Listen)
	}
	readies(l, leader, 5, harness.Patience)
	upgrade(second)
	upgrade(leader)
	l.Want(leader, exit.Done, "still works", "run", "--on", worker.Name, "--", "echo", "still works")
	heldBackBy := []string{apitype.HeldBack(worker.Name, harness.Newest(t))}
	if v := l.Status(leader); v.Level != task.OldestLevel || !slices.Equal(v.HeldBackBy, heldBackBy) {
		t.Fatalf("the cluster has level %d, held back by %v; want %d and %v", v.Level, v.HeldBackBy, task.OldestLevel, heldBackBy)
	}
	upgrade(worker)
	l.WaitFor(harness.Patience, "a leader has raised the level", func() bool {
		return slices.ContainsFunc(l.Nodes, func(n *harness.Member) bool { return n.Logged("level has risen") })
	})
	l.Want(first, exit.Done, "after the rise", "run", "--on", first.Name, "--", "echo", "after the rise")

	first.Kill(syscall.SIGTERM)
	if _, said, code := l.Using(old.Exe).CLI(first, "", "serve"); code != 7 || !strings.Contains(said, "Nothing was changed") {
		t.Errorf("the old version on the new log: exit %d: %s", code, said)
	}
}

// upgraded waits until all machines are ready, and one of them has registered with today's version.
func upgraded(l *harness.Lab, n *harness.Member) {
	l.T.Helper()
	version := l.Must(n, "version", "-o", "name")
	l.WaitFor(harness.Patience, n.Name+" is known to run "+version, func() bool {
		v := l.Status(n)
		if v.Version != "" && v.Version != version {
			l.T.Fatalf("%s says that it runs %s", n.Name, v.Version)
		}
		return v.Health == apitype.Healthy && l.Ready(v) == len(l.Nodes) &&
			slices.ContainsFunc(v.Nodes, func(m apitype.NodeView) bool { return m.Name == n.Name && m.Version == version })
	})
}

// A running cluster of version 0.0.1 is carried over by the commands that the refusal names.
func TestProcLegacyClusterIsCarriedOver(t *testing.T) {
	t.Parallel()
	old := harness.Release(t, legacy.Commit)
	l := clusterOf(t, old)
	was, a, b, c := l.Using(old.Exe), l.Nodes[0], l.Nodes[1], l.Nodes[2]
	was.Must(a, "node", "label", "b", "disk=large")
	running := was.Submit(a, l.File("running", harness.Lease(time.Minute)+"\nplacement: {require: [disk=large]}", harness.Steps))
	was.Submit(a, "name: often\nschedule: {every: 2s, wake: [c]}\nrun: echo fired\n")
	awaitSaved(l, "running", 3)
	ids := task.Map(was.Status(a).Nodes, func(n apitype.NodeView) task.NodeID { return n.ID })

	if _, said, code := l.CLI(b, "", "restart"); code != 7 || !strings.Contains(said, "backup save") || was.Status(b).Self == "" {
		t.Fatalf("restart must refuse and leave the old node running: exit %d: %s", code, said)
	}
	l.Write(filepath.Join(l.Dir, "passphrase"), harness.CapturedPassphrase)
	l.Must(a, "backup", "save", "--out", "old.backup", "--passphrase-file", "passphrase")
	for _, n := range l.Nodes {
		l.Must(n, "stop")
		n.Exe = ""
	}
	a.Spawn("backup", "restore", "old.backup", "--passphrase-file", "passphrase", "--replace", "--foreground")
	l.WaitFor(harness.Patience, "the restored machine leads", func() bool { return l.Status(a).Health == apitype.Healthy })
	for _, n := range []*harness.Member{b, c} {
		n.Spawn("join", a.Peer, "--replace", "--foreground")
	}
	readies(l, a, 3, harness.Patience)
	for _, n := range []*harness.Member{b, c} {
		if v := l.Status(n); !slices.Contains(ids, v.Self) {
			t.Errorf("%s has a new id", n.Name)
		}
	}
	l.Open("running")
	l.Ends(a, running, task.JobSucceeded, harness.Patience)
	if starts := l.Ledger.Of("running", "start"); len(starts) < 2 || starts[len(starts)-1].Note == "0" {
		t.Errorf("the job did not go on from its checkpoint: %v", starts)
	}
	l.Ledger.NoOverlap(t, "running")
	l.WaitFor(harness.Patience, "the schedule fires, with a stage that wakes c", func() bool {
		var jobs apitype.JobList
		l.Ask(a, &jobs, "ls", "--name", "often", "--state", "succeeded")
		return len(jobs.Items) > 0 && len(jobs.Items[0].Stages) == 2
	})
}
