//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
)

// TestProcRestoredVoter: the data folder of the only voter is restored. Both machines stop, and stay stopped. Each of the two commands that
// status prints keeps one history and saves the other, and a revoked login stays revoked.
func TestProcRestoredVoter(t *testing.T) {
	t.Parallel()
	for choice, want := range map[string]struct{ winner, schedules, lost string }{
		"the newer history": {"pc", "first second", "first"},
		"the older one":     {"nas", "first", "first second"},
	} {
		t.Run(choice, func(t *testing.T) {
			t.Parallel()
			l := harness.NewLab(t)
			l.Found("nas", "pc")
			nas, pc := l.Node("nas"), l.Node("pc")
			l.WaitFor(30*time.Second, "a stand-by", func() bool { return l.NodeView(nas, "pc").Role == "standby" })
			schedule := func(name string) { l.Must(nas, "run", "--name", name, "--schedule", "0 3 1 1 *", "--", "true") }
			schedule("first")
			trusted, thief := login(l, "trusted", "viewer", nas, nas), login(l, "thief", "admin", nas, nas)
			restore := copyDataFolder(nas)
			l.Must(nas, "client", "rm", thief.id())
			schedule("second")
			l.Must(pc, "backup", "save", "--out", pc.Dir+".backup", "--passphrase-file", passphraseIn(l)) // it waits until the PC has applied all
			nas.Poweroff()
			pc.Poweroff()
			restore()
			pc.Restart()
			l.WaitFor(30*time.Second, "the PC answers", func() bool { return l.Status(pc).SelfName == "pc" })
			nas.Restart()
			for _, n := range l.Nodes {
				says(l, n, time.Minute, "exists twice")
			}
			for _, n := range l.Nodes {
				n.Kill(syscall.SIGTERM)
				n.Restart()
				says(l, n, time.Minute, "exists twice")
			}
			l.Want(pc, 0, "exists twice", "alerts")
			l.Want(pc, 1, "lanjobs recover --older", "doctor")
			l.Want(nas, 7, "pc has the newer history", "recover", "--yes", "--cluster", "home")
			thief.want(7, "exists twice", "", "token", "create")

			cure := regexp.MustCompile(`To keep ` + choice + `, type on (\w+): lanjobs ([a-z -]+) ·`).FindStringSubmatch(notices(l, nas))
			if cure == nil || cure[1] != want.winner {
				t.Fatalf("status says: %s", notices(l, nas))
			}
			winner := l.Node(cure[1])
			loser := l.Others(winner)[0]
			if winner == nas {
				l.WaitFor(time.Minute, "recover names the schedule that it would lose", func() bool { return slices.Equal(survey(l, nas).LostSchedules, []string{"second"}) })
			}
			l.Must(winner, append(strings.Fields(cure[2]), "--yes", "--cluster", "home")...)
			says(l, loser, time.Minute, "kept as a backup")
			l.WaitFor(time.Minute, "both machines work", func() bool { v := l.Status(loser); return v.Health == "healthy" && l.Ready(v) == 2 })
			// A machine works as soon as it has registered. Its own copy of the ledger can arrive a moment later.
			l.WaitFor(time.Minute, "the loser has the new ledger", func() bool { return survey(l, loser).Generation == 2 })
			if got := schedulesOn(l, loser); got != want.schedules {
				t.Errorf("generation 2 has the schedules %q", got)
			}
			thief.want(4, "it was removed", "", "status")
			trusted.want(0, "home", "", "status")

			_, show, _ := strings.Cut(notices(l, loser), "To look at it: lanjobs ")
			words := strings.Fields(show)[:5]
			l.Want(loser, 0, "schedules in the backup: "+strings.ReplaceAll(want.lost, " ", ", "), words...)
			for _, n := range l.Nodes {
				n.Kill(syscall.SIGTERM)
			}
			loser.Spawn("backup", "restore", words[2], "--passphrase-file", words[4], "--replace", "--foreground", "--node-name", loser.Name, "--listen", loser.Listen)
			l.WaitFor(time.Minute, "the restored backup leads", func() bool { return l.Status(loser).Leader != "" })
			if got := schedulesOn(l, loser); got != want.lost {
				t.Errorf("the history that lost has the schedules %q", got)
			}
		})
	}
}

// TestProcChoiceWhileTheNewestHistoryIsAway: a laptop misses the split and the choice, and still saves its history. That backup cannot be
// restored beside the running cluster. A worker has no history, and so costs no login.
func TestProcChoiceWhileTheNewestHistoryIsAway(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("nas", "pc", "laptop")
	nas, pc, laptop := l.Node("nas"), l.Node("pc"), l.Node("laptop")
	l.Must(nas, "node", "promote", "nas", "--only")
	worker := addMachine(l, "worker", nas, "--worker")
	trusted := login(l, "trusted", "viewer", nas, nas)
	change := func(name string, witness *harness.Member) {
		l.Must(nas, "run", "--name", name, "--schedule", "0 3 1 1 *", "--", "true")
		l.Must(witness, "backup", "save", "--out", witness.Dir+".backup", "--passphrase-file", passphraseIn(l)) // it waits until all is applied
	}
	restore := copyDataFolder(nas)
	change("first", pc)
	pc.Poweroff()
	change("second", laptop)
	laptop.Poweroff()
	nas.Poweroff()
	restore()
	pc.Restart()
	l.WaitFor(30*time.Second, "the PC answers", func() bool { return l.Status(pc).SelfName == "pc" })
	nas.Restart()
	says(l, worker, time.Minute, "exists twice")
	worker.Kill(syscall.SIGTERM)
	worker.Restart() // it tells the others at once
	says(l, worker, time.Minute, "exists twice")
	says(l, pc, time.Minute, "exists twice")
	for _, cost := range []string{"lanjobs get JOB", "lanjobs node promote nas --only"} {
		l.Want(pc, 0, cost, "recover", "--dry-run")
	}
	l.Must(pc, "recover", "--yes", "--cluster", "home")
	says(l, nas, time.Minute, "kept as a backup")
	laptop.Restart()
	says(l, laptop, time.Minute, "kept as a backup")
	l.WaitFor(time.Minute, "all machines work", func() bool {
		v := l.Status(nas)
		return v.Health == "healthy" && l.Ready(v) == len(l.Nodes) // the leader closes machine_not_rejoined at its next check
	})
	trusted.want(0, "home", "", "status")

	_, show, _ := strings.Cut(notices(l, laptop), "To look at it: lanjobs ")
	words := strings.Fields(show)
	spare := l.Add("spare", fmt.Sprintf("127.0.0.9:%d", l.Port))
	l.Want(spare, 7, "is still running", "backup", "restore", words[2], "--passphrase-file", words[4], "--foreground", "--node-name", spare.Name, "--listen", spare.Listen)
}

// copyDataFolder copies the folder of a running node, like a snapshot of its disk. restore puts the copy back.
func copyDataFolder(n *harness.Member) (restore func()) {
	saved := n.Dir + ".saved"
	n.Freeze()
	n.Check(exec.Command("cp", "-a", n.Dir, saved).Run())
	n.Thaw()
	return func() { n.Check(os.RemoveAll(n.Dir), os.Rename(saved, n.Dir)) }
}

func passphraseIn(l *harness.Lab) (file string) {
	file = l.Dir + "/passphrase"
	l.Write(file, "four words or more")
	return file
}

func schedulesOn(l *harness.Lab, n *harness.Member) string {
	names := strings.Fields(l.Must(n, "schedule", "ls", "-o", "name"))
	slices.Sort(names)
	return strings.Join(names, " ")
}

// TestProcRolledBackFounder: one of three voters returns to the day on which it was alone. The others work on, and the commands that it
// prints make it a member again.
func TestProcRolledBackFounder(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("vm")
	vm := l.Node("vm")
	restore := copyDataFolder(vm)
	nas := addMachine(l, "nas", vm)
	addMachine(l, "pc", vm)
	l.WaitFor(time.Minute, "three voters", func() bool { return l.Status(nas).Voters == 3 })
	vm.Poweroff()
	l.Must(nas, "run", "--name", "nightly", "--schedule", "0 3 1 1 *", "--", "true")
	restore()
	vm.Restart()
	says(l, vm, 2*time.Minute, "The other machines work on")
	l.Want(vm, 7, "has gone on without this machine", "recover", "--yes", "--cluster", "home")
	if v := survey(l, vm); !v.Older || !slices.Equal(v.LostSchedules, []string{"nightly"}) {
		t.Errorf("recover --older is refused, or hides its cost: %+v", v)
	}
	hasAlert := func() bool { return strings.Contains(l.Must(nas, "alerts", "-o", "json"), "copies_differ") }
	l.WaitFor(time.Minute, "the alert", hasAlert)

	cure := regexp.MustCompile(`type on (\w+): lanjobs node rm vm · Then here: lanjobs join \w+ --replace`).FindStringSubmatch(notices(l, vm))
	if cure == nil {
		t.Fatalf("status says: %s", notices(l, vm))
	}
	leader := l.Node(cure[1])
	l.Must(leader, "node", "rm", "vm", "--yes")
	token := l.Dir + "/again"
	l.Write(token, l.Must(leader, "token", "create", "-q"))
	vm.Kill(syscall.SIGTERM)
	vm.Spawn("join", leader.Peer, "--foreground", "--replace", "--token-file", token, "--node-name", vm.Name, "--listen", vm.Listen)
	l.WaitFor(time.Minute, "three machines work", func() bool { return l.Ready(l.Status(vm)) == 3 && !hasAlert() })
	if got := schedulesOn(l, vm); got != "nightly" {
		t.Errorf("the schedules are %q", got)
	}
}
