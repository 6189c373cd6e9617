//go:build e2e && linux

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// survey returns what a node finds out about the machines that are left.
func survey(l *harness.Lab, n *harness.Member) *apitype.RecoverView {
	v := &apitype.RecoverView{}
	l.Ask(n, v, "recover", "--dry-run")
	return v
}

// holds reports whether a file in a node's folder exists.
func holds(n *harness.Member, name string) bool {
	_, err := os.Stat(filepath.Join(n.Dir, name))
	return err == nil
}

// hasRejoinedQuietly reports whether a node has no notice, except that it has saved its history. Its log may have ended at any entry.
func hasRejoinedQuietly(l *harness.Lab, n *harness.Member) bool {
	return !slices.ContainsFunc(l.Status(n).Notices, func(notice string) bool { return !strings.Contains(notice, "kept as a backup") })
}

// TestProcLostQuorum: two of three voters are lost. The third continues alone only when a person asks for it. Its tasks keep their leases.
// The others return under their old names without their old log, and their old tasks are stopped. Fences grow all the time.
func TestProcLostQuorum(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	stay := l.Others(l.Leader())[0]
	lost := l.Others(stay)
	if out, diag, code := l.CLI(stay, "", "recover", "--yes", "--cluster", "home"); code != 7 || !strings.Contains(diag, "has a leader") || !strings.Contains(diag, "no recovery is needed") {
		t.Fatalf("recover on a healthy cluster: exit %d\n%s%s", code, out, diag)
	}
	here := l.Submit(stay, l.File("here", harness.Lease(harness.LongLease)+"\nplacement: {require: [node="+stay.Name+"]}", harness.Steps))
	there := l.Submit(stay, l.File("there", harness.Lease(20*time.Second)+"\nplacement: {require: [node="+lost[0].Name+"]}\nretry: {attempts: 3}", harness.Steps))
	awaitSaved(l, "here", 3)
	awaitSaved(l, "there", 3)
	l.Renewed(here, harness.LongLease)
	cutPower(l, lost...)
	l.WaitFor(30*time.Second, "no leader", func() bool { return l.Status(stay).Health == "no_leader" })
	l.Want(stay, 0, "no leader", "alerts") // an empty list alone would say that all is well
	if _, diag, code := l.CLI(stay, "", "recover", "--yes"); code != 2 || !strings.Contains(diag, "--cluster home") {
		t.Errorf("--yes without the name: exit %d %s", code, diag)
	}
	if _, diag, code := l.CLI(stay, "home\n", "recover"); code != 2 {
		t.Errorf("the name without a terminal: exit %d %s", code, diag)
	}
	if _, diag, code := l.CLI(stay, "", "recover", "--yes", "--cluster", "hoome"); code != 5 {
		t.Errorf("another name: exit %d %s", code, diag)
	}
	before := l.Ledger.Of("here", "start")
	l.Must(stay, "recover", "--yes", "--cluster", "home")
	l.WaitFor(20*time.Second, "it leads alone", func() bool { v := l.Status(stay); return v.Health == "healthy" && v.Voters == 1 })
	if v := survey(l, stay); v.Generation != 2 {
		t.Errorf("generation %d", v.Generation)
	}
	saved := l.Ledger.Count("here", "saved")
	awaitSaved(l, "here", saved+3)
	if starts := l.Ledger.Of("here", "start"); len(starts) != len(before) {
		t.Errorf("what ran was started again: %v", starts)
	}
	for _, n := range lost {
		n.Restart()
	}
	readies(l, stay, 3, 60*time.Second)
	for _, n := range lost {
		if !n.Logged("joining the new generation") || !holds(n, "raft.lost-1") || !holds(n, "audit.generation-1") {
			t.Errorf("%s has not gone over with its log set aside", n.Name)
		}
		l.WaitFor(30*time.Second, n.Name+" has nothing more to say", func() bool { return hasRejoinedQuietly(l, n) })
	}
	l.Open("here")
	l.Ends(stay, here, task.JobSucceeded, 30*time.Second)
	l.Starts("there", 2, 60*time.Second) // restarts after the lease of the powered-off machine expires
	l.Open("there")
	l.Ends(stay, there, task.JobSucceeded, 60*time.Second)
	l.Ledger.NoOverlap(t, "there")
	l.Ledger.OneStart(t, "here", 1)
	after := l.Ledger.Of("there", "start")
	if last := after[len(after)-1]; last.Fence>>task.GenerationBits != 2 || last.Note == "0" {
		t.Errorf("the later attempt has fence %d and began at %s", last.Fence, last.Note)
	}
	if out := l.Must(stay, "events", "--kind", "cluster.init"); !strings.Contains(out, "generation 2: lost quorum, recovered on "+stay.Name) {
		t.Errorf("the audit log does not have it:\n%s", out)
	}
	// A machine that loses its log also rejoins a recovered cluster.
	lost[1].Kill(syscall.SIGKILL)
	if err := os.RemoveAll(filepath.Join(lost[1].Dir, "raft")); err != nil {
		t.Fatal(err)
	}
	lost[1].Restart()
	says(l, lost[1], 30*time.Second, "log of the cluster was lost")
}

// TestProcTwoRecoveries: both survivors of a cluster of three are recovered separately. They never mix, and both say that there are two
// clusters.
func TestProcTwoRecoveries(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	one, other := l.Nodes[1], l.Nodes[2]
	other.Kill(syscall.SIGTERM) // before the leader, or its vote could still elect the last one
	l.Nodes[0].Poweroff()
	l.WaitFor(30*time.Second, "no leader", func() bool { return l.Status(one).Health == "no_leader" })
	l.Must(one, "recover", "--yes", "--cluster", "home")
	l.Submit(one, l.File("first", "", "say start"))
	one.Kill(syscall.SIGTERM)
	other.Restart()
	l.WaitFor(30*time.Second, "no leader", func() bool { return l.Status(other).Health == "no_leader" })
	l.Must(other, "recover", "--yes", "--cluster", "home")
	l.Submit(other, l.File("second", "", "say start"))
	one.Restart()
	l.WaitFor(60*time.Second, "one of them has stopped", func() bool {
		return strings.Contains(notices(l, one)+notices(l, other), `has stopped its tasks`)
	})
	stays, job := one, "first"
	if strings.Contains(notices(l, one), "stopped") {
		stays, job = other, "second"
	}
	v := l.Status(stays)
	l.WaitFor(60*time.Second, stays.Name+" leads", func() bool { v = l.Status(stays); return v.Leader != "" && v.Leader == v.Self })
	if v.Voters != 1 || len(v.Jobs) != 1 || v.Jobs[0].Name != job || strings.Contains(notices(l, stays), "has stopped its tasks") {
		t.Errorf("%s: %d voters, led by %s, jobs %+v", stays.Name, v.Voters, v.LeaderName, v.Jobs)
	}
	ended := l.Others(stays)[0]
	if ended == l.Nodes[0] {
		ended = l.Others(stays)[1]
	}
	for _, n := range []*harness.Member{stays, ended} {
		says(l, n, 60*time.Second, `"home" exists twice`)
	}
	third := filepath.Join(l.Dir, "third.yaml")
	l.Write(third, l.File("third", "", "say start"))
	if _, diag, code := l.CLI(ended, "", "submit", third, "--timeout", "5s"); code == 0 || !strings.Contains(diag, "exists twice") {
		t.Errorf("the one that has stopped takes a job: exit %d %s", code, diag)
	}

	// Both machines name the removal, because the name of the stopped one is taken until then.
	for _, n := range []*harness.Member{stays, ended} {
		says(l, n, harness.Patience, "node rm "+ended.Name)
	}
	l.Must(stays, "node", "rm", ended.Name, "--yes")
	token := filepath.Join(l.Dir, "again")
	l.Write(token, l.Must(stays, "token", "create", "-q"))
	ended.Kill(syscall.SIGTERM)
	ended.Spawn("join", stays.Peer, "--foreground", "--replace", "--token-file", token, "--node-name", ended.Name, "--listen", ended.Listen)
	l.WaitFor(harness.Patience, "both are ready in one healthy cluster", func() bool {
		v := l.Status(stays)
		return v.Health == "healthy" && l.Ready(v) == 2
	})
}

// TestProcOldMembersAllAtOnce: a cluster is restored on a new machine, and its old members are switched on at the same time. They elect a
// leader of the old generation, learn of the new one, and join it.
func TestProcOldMembersAllAtOnce(t *testing.T) {
	tier.Long(t) // chaos or cli/tests/compat checks the same
	t.Parallel()
	l := harness.Cluster(t)
	old := []*harness.Member{l.Nodes[0], l.Nodes[1], l.Nodes[2]}
	pass, file := filepath.Join(l.Dir, "pass"), filepath.Join(l.Dir, "home.backup")
	l.Write(pass, "four words make one\n")
	id := l.Submit(old[0], l.File("night", harness.Lease(20*time.Second)+"\nretry: {attempts: 5}", harness.Steps))
	awaitSaved(l, "night", 2)
	l.Must(old[1], "backup", "save", "--out", file, "--passphrase-file", pass)
	for _, n := range old {
		n.Poweroff()
	}
	d := l.Add("d", fmt.Sprintf("127.0.0.9:%d", l.Port))
	d.Spawn("backup", "restore", file, "--passphrase-file", pass, "--node-name", "d", "--listen", d.Listen, "--foreground")
	l.WaitFor(30*time.Second, "it leads what was saved", func() bool { v := l.Status(d); return v.Health == "healthy" && v.Leader == v.Self })
	for _, n := range old {
		n.Restart()
	}
	for _, n := range old {
		l.WaitFor(60*time.Second, n.Name+" goes over", func() bool { return n.Logged("joining the new generation") })
	}
	readies(l, d, 4, 60*time.Second)
	l.Open("night")
	l.Ends(d, id, task.JobSucceeded, 90*time.Second)
	// The old and the restored cluster may each run an attempt until they meet. The last attempt must have a fence of the
	// restored one.
	if starts := l.Ledger.Of("night", "start"); starts[len(starts)-1].Fence>>task.GenerationBits != 2 {
		t.Errorf("the last attempt has fence %d", starts[len(starts)-1].Fence)
	}
	for _, n := range append(old, d) { // nodes check for a duplicate cluster only every few seconds
		l.WaitFor(30*time.Second, n.Name+" has nothing to complain about", func() bool { return hasRejoinedQuietly(l, n) })
	}
}

// TestProcRestore: a backup restores the cluster on a machine that was never a member. It is refused while the cluster works, and on a
// machine with a node. Old members return by themselves. One that joined after the backup does not, and says so. Fences grow.
func TestProcRestore(t *testing.T) {
	tier.Long(t) // chaos or cli/tests/compat checks the same
	t.Parallel()
	l := harness.Cluster(t)
	a, b, c := l.Nodes[0], l.Nodes[1], l.Nodes[2]
	pass := filepath.Join(l.Dir, "pass")
	l.Write(pass, "four words make one\n")
	id := l.Submit(a, l.File("night", harness.Lease(20*time.Second)+"\nretry: {attempts: 5}", harness.Steps))
	l.Must(a, "queue", "set", "video", "--max", "2")
	awaitSaved(l, "night", 3)
	anna := login(l, "anna", "admin", b, a)
	early := l.Must(a, "token", "create", "-q", "--uses", "5")
	l.WaitFor(20*time.Second, "b knows of both", func() bool {
		_, _, code := l.CLI(b, "", "queue", "show", "video")
		return code == 0 && l.Job(b, id).ID != ""
	})
	file := filepath.Join(l.Dir, "home.backup")
	l.Must(b, "backup", "save", "--out", file, "--passphrase-file", pass)
	if text, _ := os.ReadFile(file); strings.Contains(string(text), "PRIVATE KEY") || strings.Contains(string(text), l.Ledger.Path) {
		t.Error("the file holds the key or a job's environment in the clear")
	}
	var head transport.RestoreView
	if out := l.Must(b, "backup", "show", file, "--check", "--passphrase-file", pass, "-o", "json"); json.Unmarshal([]byte(out), &head) != nil || head.Jobs != 1 || len(head.Machines) != 3 || len(head.Clients) != 1 || head.Tokens == 0 {
		t.Errorf("show: %s", out)
	}
	late := l.Add("late", fmt.Sprintf("127.0.0.8:%d", l.Port))
	token := filepath.Join(l.Dir, "late-token")
	if err := os.WriteFile(token, []byte(l.Must(a, "token", "create", "-q")), 0o600); err != nil {
		t.Fatal(err)
	}
	late.Spawn("join", a.Peer, "--foreground", "--token-file", token, "--node-name", "late", "--listen", late.Listen)
	l.WaitFor(60*time.Second, "four machines", func() bool { return l.Ready(l.Status(a)) == 4 })

	d := l.Add("d", fmt.Sprintf("127.0.0.9:%d", l.Port))
	restore := []string{"backup", "restore", file, "--passphrase-file", pass, "--node-name", "d", "--listen", d.Listen}
	if _, diag, code := l.CLI(d, "", restore...); code != 7 || !strings.Contains(diag, "still running and has a leader") || holds(d, "identity.json") {
		t.Fatalf("a restore beside a living cluster: exit %d %s", code, diag)
	}
	if _, diag, code := l.CLI(a, "", restore...); code != 7 || !strings.Contains(diag, "a node is already running") {
		t.Errorf("a restore over a node that runs: exit %d %s", code, diag)
	}
	for _, n := range []*harness.Member{a, b, c, late} {
		n.Poweroff()
	}
	if _, diag, code := l.CLI(a, "", restore...); code != 7 || !strings.Contains(diag, `belongs to the cluster "home"`) {
		t.Errorf("a restore over a node's data: exit %d %s", code, diag)
	}
	if _, diag, code := l.CLI(d, "", "backup", "restore", file, "--passphrase-file", token); code != 4 || holds(d, "identity.json") {
		t.Errorf("a wrong passphrase: exit %d %s", code, diag)
	}
	if _, diag, code := l.CLI(d, "", append(restore, "--without", "nobody")...); code != 5 || !strings.Contains(diag, "The backup has: ") || holds(d, "identity.json") {
		t.Errorf("a name that the backup does not have: exit %d %s", code, diag)
	}
	d.Spawn(append(restore, "--foreground")...)
	l.WaitFor(30*time.Second, "it leads what was saved", func() bool {
		v := l.Status(d)
		return v.Health == "healthy" && v.Leader == v.Self && len(v.Jobs) == 1
	})
	if out := l.Must(d, "queue", "show", "video"); !strings.Contains(out, "2") {
		t.Errorf("the queue: %s", out)
	}
	// Tokens and clients of the backup are no longer valid, since some may have been removed after it.
	if v := l.Status(d); v.Name != "home" {
		t.Errorf("restored %+v", v)
	}
	if out := l.Must(d, "client", "ls") + l.Must(d, "token", "ls"); strings.Contains(out, "anna") {
		t.Errorf("still let in: %s", out)
	}
	newPerson(l, "finder").want(4, "", early, "login", d.Peer, "--token-file", "-")
	// Restart the old voters one at a time. Together they would elect their own leader before they find the restored node d.
	b.Restart()
	l.WaitFor(60*time.Second, "b goes over", func() bool { return b.Logged("joining the new generation") })
	c.Restart()
	l.WaitFor(60*time.Second, "b and c are back and vote", func() bool { v := l.Status(d); return v.Voters == 3 && v.Health == "healthy" })
	anna.want(4, "", "", "status", "--timeout", "10s") // anna's old login reaches b and c, and is refused
	late.Restart()
	says(l, late, 60*time.Second, "before this machine joined")
	l.Starts("night", 2, 90*time.Second)
	l.Open("night")
	l.Ends(d, id, task.JobSucceeded, 60*time.Second)
	l.Ledger.NoOverlap(t, "night")
	starts := l.Ledger.Of("night", "start")
	if last := starts[len(starts)-1]; last.Fence>>task.GenerationBits != 2 || last.Note == "0" {
		t.Errorf("after the restore: fence %d, began at %q", last.Fence, last.Note)
	}
	// A new machine can join as usual.
	e := l.Add("e", fmt.Sprintf("127.0.0.10:%d", l.Port))
	if err := os.WriteFile(token, []byte(l.Must(d, "token", "create", "-q")), 0o600); err != nil {
		t.Fatal(err)
	}
	e.Spawn("join", d.Peer, "--foreground", "--token-file", token, "--node-name", "e", "--listen", e.Listen)
	l.WaitFor(60*time.Second, "e has joined", func() bool {
		for _, n := range l.Status(d).Nodes {
			if n.Name == "e" && n.State == "ready" {
				return true
			}
		}
		return false
	})
}

// cutPower ends nodes as if at one moment. The leader goes last, because the others would replace it within milliseconds.
func cutPower(l *harness.Lab, nodes ...*harness.Member) {
	leader := l.Leader()
	for _, last := range []bool{false, true} {
		for _, n := range nodes {
			if (n == leader) == last {
				n.Poweroff()
			}
		}
	}
}

// A leader calls itself leader for a moment after its voters have died. That must not refuse a recovery.
func TestProcRecoverOnALeaderThatHasJustLostItsVotersAtDefaultTempo(t *testing.T) {
	l := harness.Cluster(t)
	leader := l.Leader()
	for _, n := range l.Others(leader) {
		n.Kill(syscall.SIGKILL)
	}
	l.Want(leader, 0, "Voters that answer: 1 of 3", "recover", "--dry-run")
}
