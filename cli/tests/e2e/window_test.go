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
	"lanjobs/fsm"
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

// awaitLevel waits until the status of a node shows a level.
func awaitLevel(l *harness.Lab, n *harness.Member, level int) {
	l.T.Helper()
	l.WaitFor(2*harness.Patience, fmt.Sprint("the cluster has level ", level), func() bool { return l.Status(n).Level == level })
}

// awaitOldMachineStops waits until the status of an old program says that it cannot follow its cluster, and what to type.
func awaitOldMachineStops(was *harness.Lab, n *harness.Member) {
	was.T.Helper()
	was.WaitFor(harness.Patience, n.Name+" says what to type", func() bool {
		out, said, _ := was.CLI(n, "", "status")
		return strings.Contains(out+said, "Install the version of lanjobs that the other machines run")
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
		l.T.Fatalf("the doctor of %s does not name %s: %+v", n.Name, old.Name, report)
	}
	blamesPort := func(f apitype.Finding) bool { return f.Check == "ports" && f.Level == apitype.LevelBad }
	if slices.ContainsFunc(report.Items[0].Findings, blamesPort) {
		l.T.Errorf("the doctor of %s blames a port: %+v", n.Name, report)
	}
}

// The machine c is off during the upgrade. The others work without it. It stops when it returns, and catches up after its upgrade.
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
		awaitLevel(l, a, fsm.Level)

		token := l.Must(a, "token", "create", "-q")
		d := l.Add("d", fmt.Sprintf("127.0.0.4:%d", l.Port))
		join := []string{"join", a.Peer, "--foreground", "--worker", "--token", token, "--node-name", d.Name, "--listen", d.Listen}
		was.Want(d, exit.Conflict, "needs "+task.OldestRelease, join...)
		d.Spawn(join...) // the token is still valid
		l.WaitFor(harness.Patience, "today's program has joined", func() bool { return l.NodeView(a, "d").State == "ready" })

		pinned := l.Submit(a, "name: pinned\nplacement: {require: [node=c]}\nrun: echo\n")
		c.Restart()
		awaitOldMachineStops(was, c)
		l.Want(a, exit.Done, "goes on", "run", "--on", "b", "--", "echo", "goes on")
		doctorNamesOldMachine(l, a, c)
		if attempts := l.Attempts(a, pinned); len(attempts) > 0 {
			t.Errorf("the old machine got work: %+v", attempts)
		}

		l.Must(c, "restart")
		l.Ends(a, pinned, task.JobSucceeded, harness.Patience)
		l.Want(c, exit.Done, "printed before", "logs", "before")
		if v := l.Status(a); v.Health != apitype.Healthy || len(v.Alerts) > 0 {
			t.Errorf("after the last upgrade, the cluster is %s, with the alerts %+v", v.Health, v.Alerts)
		}
	})
}

// Only a has the new program. It needs the vote of b, whose service has started the old one, and which stops when the level rises.
func TestProcOldVoterDoesNotTakeTheMajorityWithIt(t *testing.T) {
	t.Parallel()
	old := harness.Release(t, harness.NewestBelow(t, task.OldestLevel))
	l := clusterOf(t, old)
	was, a := l.Using(old.Exe), l.Leader()
	b, c := l.Others(a)[0], l.Others(a)[1]
	b.Poweroff()
	was.Ends(a, was.Submit(a, jobBefore+"placement: {require: [node="+c.Name+"]}\n"), task.JobSucceeded, harness.Patience) // b lacks it, so it cannot lead
	c.Poweroff()
	a.Poweroff()
	a.Exe = ""
	a.Restart()
	b.Restart()

	awaitLevel(l, a, fsm.Level)
	awaitOldMachineStops(was, b)
	l.Want(a, exit.Done, "goes on", "run", "--on", a.Name, "--", "echo", "goes on")
	l.Must(b, "restart")
	l.Want(b, exit.Done, "caught up", "run", "--on", b.Name, "--", "echo", "caught up")
}

// c has missed the upgrade to the release before this one, so that cluster has kept its level.
func TestProcThreeVersionsNameTheOldMachine(t *testing.T) {
	t.Parallel()
	before := harness.Release(t, harness.Newest(t))
	l := clusterOf(t, harness.Release(t, harness.NewestBelow(t, task.OldestLevel)))
	was, c := l.Using(before.Exe), l.Node("c")
	c.Poweroff()
	replace := func(n *harness.Member, exe string) {
		n.Kill(syscall.SIGKILL)
		n.Exe = exe
		n.Restart()
	}
	for _, n := range l.Others(c) {
		replace(n, before.Exe)
	}
	for _, n := range l.Others(c) {
		l.WaitFor(harness.Patience, n.Name+" has registered", func() bool { return was.NodeView(n, n.Name).Version == harness.Newest(t) })
	}
	first, last := l.Node("a"), l.Node("b")
	const namesC = "the level of c, which last ran"
	l.Want(first, exit.Conflict, namesC, "run", "--", "true")
	l.Want(first, exit.Conflict, namesC, "restart")

	replace(first, "")
	awaitNotice(l, first, namesC)
	replace(last, "")
	awaitLevel(l, first, fsm.Level)
	l.Want(last, exit.Done, "goes on", "run", "--on", first.Name, "--", "echo", "goes on")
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
		awaitOldMachineStops(was, c)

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
		l.Want(stranger, exit.Conflict, "lanjobs help upgrade", "join", leader.Peer, "--foreground", "--token", token, "--node-name", "d", "--listen", fmt.Sprintf("127.0.0.4:%d", l.Port))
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
