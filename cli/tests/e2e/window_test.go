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

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// jobBefore runs before an upgrade.
const jobBefore = "name: before\nrun: echo printed before\n"

// upgradeWithout switches one machine off, and upgrades the others.
func upgradeWithout(l *harness.Lab, off *harness.Member) {
	l.T.Helper()
	off.Poweroff()
	upgradeStopped(l, l.Others(off))
}

// upgradeStopped stops some machines as a refusal says, and starts them with today's program.
func upgradeStopped(l *harness.Lab, others []*harness.Member) {
	l.T.Helper()
	for _, n := range others {
		l.Must(n, "stop")
		n.Wait()
	}
	for _, n := range others {
		n.Exe = ""
		n.Restart()
	}
	version := l.Must(others[0], "version", "-o", "name")
	for _, n := range others {
		l.WaitFor(harness.Patience, n.Name+" works with today's program", func() bool {
			v := l.NodeView(n, n.Name)
			return v.Version == version && v.State == "ready"
		})
	}
}

// awaitNotice waits until the status of a node has a notice with some words.
func awaitNotice(l *harness.Lab, n *harness.Member, words string) {
	l.T.Helper()
	l.WaitFor(harness.Patience, fmt.Sprintf("the status at %s says %q", n.Name, words), func() bool {
		return slices.ContainsFunc(l.Status(n).Notices, func(notice string) bool { return strings.Contains(notice, words) })
	})
}

// doctorNamesOldMachine checks that the doctor of a node finds another machine too old.
func doctorNamesOldMachine(l *harness.Lab, n, old *harness.Member) {
	l.T.Helper()
	var report apitype.List[apitype.DoctorView]
	namesIt := func(f apitype.Finding) bool {
		return f.Level == apitype.LevelBad && strings.Contains(f.Text, task.OldestRelease) && strings.Contains(f.Text, " "+old.Name+" ")
	}
	if !l.Ask(n, &report, "doctor") || !slices.ContainsFunc(report.Items[0].Findings, namesIt) {
		l.T.Errorf("the doctor of %s does not name %s: %+v", n.Name, old.Name, report)
	}
}

// The machine c is off during the upgrade. The others work without it, and refuse it when it returns, until it is upgraded too.
func TestProcStoppedClusterUpgradesFromEveryRelease(t *testing.T) {
	harness.EachCommit(t, harness.TooOld(t), func(t *testing.T, commit string) {
		old := harness.Release(t, commit)
		l := clusterOf(t, old)
		was, a, b, c := l.Using(old.Exe), l.Nodes[0], l.Nodes[1], l.Nodes[2]
		anna := login(was, "anna", "operator", a, a)
		was.Ends(a, was.Submit(a, jobBefore+"placement: {require: [node=b]}\n"), task.JobSucceeded, harness.Patience)

		upgradeWithout(l, c)
		l.Want(b, exit.Done, "printed before", "logs", "before")
		l.Want(a, exit.Done, "new command", "run", "--on", "b", "--", "echo", "new command")
		was.Want(a, exit.Done, "old command", "run", "--on", "b", "--", "echo", "old command")
		anna.want(exit.Done, "old login", "", "run", "--", "echo", "old login")
		login(was, "ben", "viewer", b, a).want(exit.Done, "printed before", "", "logs", "before")
		awaitNotice(l, a, "c gets no work")
		l.Want(a, exit.Conflict, "c gets no work", "upgrade", l.Exe)

		token := l.Must(a, "token", "create", "-q")
		d := l.Add("d", fmt.Sprintf("127.0.0.4:%d", l.Port))
		join := []string{"join", a.Peer, "--foreground", "--worker", "--token", token, "--node-name", d.Name, "--listen", d.Listen}
		was.Want(d, exit.Conflict, "needs "+task.OldestRelease, join...)
		d.Spawn(join...) // the token is still valid
		l.WaitFor(harness.Patience, "today's program has joined", func() bool { return l.NodeView(a, "d").State == "ready" })

		pinned := l.Submit(a, "name: pinned\nplacement: {require: [node=c]}\nrun: echo\n")
		for range 2 { // the second start shows that the old program still opens its folder
			c.Kill(syscall.SIGKILL)
			c.Restart()
			awaitNotice(was, c, "c gets no work")
			l.WaitFor(harness.Patience, "c keeps the log without a vote", func() bool { return l.NodeView(a, "c").Role == "standby" })
		}
		l.WaitFor(harness.Patience, "the leader logs the refusal", func() bool { return a.Logged("c gets no work") || b.Logged("c gets no work") })
		doctorNamesOldMachine(l, a, c)
		l.Want(c, exit.Conflict, "lanjobs restart", "run", "--", "true")
		if attempts := l.Attempts(a, pinned); len(attempts) > 0 {
			t.Errorf("the old machine got work: %+v", attempts)
		}

		l.Must(c, "restart")
		l.Ends(a, pinned, task.JobSucceeded, harness.Patience)
		if v := l.Status(a); len(v.HeldBackBy) > 0 || v.Level < task.OldestLevel {
			t.Errorf("the cluster has level %d, held back by %v", v.Level, v.HeldBackBy)
		}
	})
}

// A task of the machine c ends while its node is down for the upgrade of the others. At a restart, the old program waits a minute unless it
// can report that task.
func TestProcMemberThatIsTooOldRestartsPromptly(t *testing.T) {
	harness.EachCommit(t, harness.TooOld(t), func(t *testing.T, commit string) {
		old := harness.Release(t, commit)
		l := clusterOf(t, old)
		was, a, c := l.Using(old.Exe), l.Node("a"), l.Node("c")
		script := fmt.Sprintf("echo began; until [ -e %s ]; do sleep 0.1; done", l.Gate("end"))
		id := was.Submit(a, fmt.Sprintf("name: held\nplacement: {require: [node=c]}\nrun: %q\n", script))
		l.WaitFor(harness.Patience, "the task runs", func() bool {
			out, _, _ := was.CLI(a, "", "logs", id)
			return strings.Contains(out, "began")
		})
		c.Kill(syscall.SIGKILL)
		upgradeStopped(l, l.Others(c))
		l.Open("end")
		l.WaitFor(harness.Patience, "the task has ended", func() bool { return len(c.Tasks()) == 0 })
		c.Restart()
		awaitNotice(was, c, "c gets no work")

		l.Must(c, "restart")
		if c.Logged("reports not acknowledged") {
			t.Errorf("the old node has waited for its report in vain:\n%s", harness.LastLines(c.Text(), 20))
		}
		l.Ends(a, id, task.JobSucceeded, harness.Patience)
	})
}

// Today's program refuses to work in a running cluster that is too old, and the old program can go on with the data folder.
func TestProcRunningClusterThatIsTooOldIsRefused(t *testing.T) {
	harness.EachCommit(t, harness.TooOld(t), func(t *testing.T, commit string) {
		const advice = "First type on every machine: lanjobs stop"
		old := harness.Release(t, commit)
		l := clusterOf(t, old)
		was, leader := l.Using(old.Exe), l.Leader()
		n := l.Others(leader)[0]
		was.Ends(n, was.Submit(n, jobBefore), task.JobSucceeded, harness.Patience)
		for _, command := range []string{"restart", "run -- true", "upgrade", "upgrade " + l.Exe} {
			l.Want(n, exit.Conflict, advice, strings.Fields(command)...)
		}
		const levelOfItemLists = 8 // a command that only reads works wherever the old node can answer it
		if harness.LevelOf(t, commit) < levelOfItemLists {
			l.Want(n, exit.Conflict, advice, "show", "before", "-o", "csv")
		} else {
			l.Want(n, exit.Done, "printed before", "show", "before", "-o", "csv")
		}
		stranger := &harness.Member{Dir: filepath.Join(l.Dir, "d")}
		token := was.Must(leader, "token", "create", "-q")
		l.Want(stranger, exit.Conflict, advice, "join", leader.Peer, "--foreground", "--token", token, "--node-name", "d", "--listen", fmt.Sprintf("127.0.0.4:%d", l.Port))
		if _, err := os.Stat(filepath.Join(stranger.Dir, "identity.json")); err == nil {
			t.Error("the refused machine has become a node")
		}

		n.Kill(syscall.SIGKILL)
		l.Want(n, exit.Conflict, "the node has started, but runs no tasks", "restart")
		awaitNotice(l, n, advice)
		doctorNamesOldMachine(l, n, leader)
		l.Want(n, exit.Conflict, advice, "run", "--", "true")
		if log := repo.ReadText(t, n.Dir, "node.log"); !strings.Contains(log, advice) {
			t.Errorf("the log does not say what to type:\n%s", log)
		}
		if version := was.NodeView(leader, n.Name).Version; version != commit {
			t.Errorf("the node has registered with %s", version)
		}
		l.Must(n, "stop")
		n.Restart()
		readies(was, n, len(l.Nodes), harness.Patience)
		was.Want(n, exit.Done, "back again", "run", "--on", n.Name, "--", "echo", "back again")

		// A package restarts each service at once. The followers wait, and go on when the leader is upgraded too.
		leader = l.Leader()
		for _, m := range append(l.Others(leader), leader) {
			m.Kill(syscall.SIGKILL)
			m.Exe = ""
			m.Restart()
			l.WaitFor(harness.Patience, m.Name+" answers again", func() bool { return l.Status(m).Leader != "" })
		}
		for _, m := range l.Nodes {
			upgraded(l, m)
		}
		l.Want(n, exit.Done, "printed before", "logs", "before")
	})
}
