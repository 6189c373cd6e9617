//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/runner/container/podmantest"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// These tests cause a fault, follow the fix that lanjobs doctor names, and see the check pass. The fixes that need systemd are in make vm.

// finding runs lanjobs doctor until the result of a check is as wanted. A check that doctor leaves out has passed.
func finding(n *harness.Member, check, what string, wanted func(apitype.Finding) bool) (f apitype.Finding) {
	n.Lab.T.Helper()
	defer func() {
		if !wanted(f) {
			n.Lab.T.Logf("doctor says %+v", f)
		}
	}()
	n.Lab.WaitFor(harness.Patience, fmt.Sprintf("doctor's check %s on %s %s", check, n.Name, what), func() bool {
		var all apitype.List[apitype.DoctorView]
		if !n.Lab.Ask(n, &all, "doctor") || len(all.Items) != 1 {
			return false
		}
		f = apitype.Finding{Level: apitype.LevelOK}
		if i := slices.IndexFunc(all.Items[0].Findings, func(f apitype.Finding) bool { return f.Check == check }); i >= 0 {
			f = all.Items[0].Findings[i]
		}
		return wanted(f)
	})
	return f
}

// advises waits until a check's text or fix matches a regular expression, and returns the words that match.
func advises(n *harness.Member, check, pattern string) string {
	n.Lab.T.Helper()
	words := regexp.MustCompile(pattern)
	find := func(f apitype.Finding) string { return words.FindString(strings.TrimSpace(f.Text + " " + f.Fix)) }
	return find(finding(n, check, "names "+pattern, func(f apitype.Finding) bool { return find(f) != "" }))
}

// passes waits until a check passes with a text that has some words.
func passes(n *harness.Member, check, words string) {
	n.Lab.T.Helper()
	finding(n, check, "passes with "+words, func(f apitype.Finding) bool { return harness.IsOK(f) && strings.Contains(f.Text, words) })
}

// types runs a line in a shell on the node's machine, and returns what it prints.
func types(n *harness.Member, line string) string {
	n.Lab.T.Helper()
	script := fmt.Sprintf("export PATH=%s:$PATH LANJOBS_DATA_DIR=%s; %s", filepath.Dir(n.Lab.Exe), n.Dir, line)
	out, code := n.Lab.Command(slices.Concat(n.Wrap, []string{"sh", "-ec", script})...)
	if code != 0 {
		n.Lab.T.Fatalf("%s: exit %d\n%s", line, code, out)
	}
	return out
}

// joins starts a node that joins another with the token in a text, and waits until it is ready.
func joins(n *harness.Member, peer *harness.Member, text string) *harness.Member {
	n.Lab.T.Helper()
	n.Spawn("join", peer.Peer, "--foreground", "--token", regexp.MustCompile(`LJ1-\S+`).FindString(text), "--node-name", n.Name, "--listen", n.Listen)
	n.Lab.WaitFor(harness.Patience, n.Name+" is ready", func() bool { return n.Lab.Ready(n.Lab.Status(peer)) == len(n.Lab.Nodes) })
	return n
}

// tool gives a node a program, which is a shell script. The node's first tool must come before its start.
func tool(n *harness.Member, name, script string) {
	n.Lab.T.Helper()
	dir := n.Dir + ".bin"
	if os.Mkdir(dir, 0o700) == nil {
		n.Wrap = append(n.Wrap, "env", "PATH="+dir+":"+os.Getenv("PATH"))
	}
	types(n, fmt.Sprintf("printf '#!/bin/sh\\n%%s\\n' %s >%s/new; chmod +x %[2]s/new; mv %[2]s/new %[2]s/%s", harness.ShellQuote(script), dir, name))
}

func TestNetDoctorCuresTheDataFolder(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	a := w.Host("a")
	const mount = `cd "${LANJOBS_DATA_DIR%/*}"; mkdir -m 700 a; truncate -s 3G a.img; mkfs.ext4 -q -m 0 -J size=8 a.img; mount -o loop a.img a; chmod 700 a`
	if out, code := l.Command("env", "LANJOBS_DATA_DIR="+a.Dir, "sh", "-ec", mount); code != 0 {
		t.Skipf("no disk can be mounted here: %s", out)
	}
	t.Cleanup(func() { _ = syscall.Unmount(a.Dir, syscall.MNT_DETACH) })
	l.Start()

	var disk syscall.Statfs_t
	if err := syscall.Statfs(a.Dir, &disk); err != nil {
		t.Fatal(err)
	}
	for leftMB, cure := range map[int64]string{150: "Free some disk space: below", 1500: "Free some disk space$"} {
		w.Must("fallocate", "-l", fmt.Sprint(int64(disk.Bavail)*int64(disk.Bsize)-leftMB<<20), a.Dir+"/ballast")
		advises(a, "disk", cure)
		w.Must("rm", a.Dir+"/ballast")
		passes(a, "disk", "free")
	}

	a.Kill(syscall.SIGTERM)
	types(a, advises(a, "node", "lanjobs restart$"))
	passes(a, "node", "")

	w.Must("chmod", "777", a.Dir)
	advises(a, task.UpgradableCheck, `\(chmod go-w\)`)
	types(a, "chmod go-w "+a.Dir)
	passes(a, task.UpgradableCheck, "")
}

func TestProcDoctorAcceptsLongFolders(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	long := l.Add(strings.Repeat("long", 30), "")
	long.Wrap = []string{"env", "XDG_RUNTIME_DIR=", "TMPDIR=" + long.Dir}
	if said := types(long, "lanjobs doctor || true"); !regexp.MustCompile(`ok +paths`).MatchString(said) {
		t.Errorf("doctor says:\n%s", said)
	}
}

func TestNetDoctorCuresTheQuorum(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	a := w.Host("a")
	l.Start()
	b := joins(w.Host("b"), a, types(a, "lanjobs token create"))
	c := joins(w.Host("c"), a, types(a, advises(a, "quorum", "lanjobs token create$")))
	passes(a, "quorum", "3 voters")

	// All nodes of a test run on one machine.
	types(a, strings.Replace(advises(a, "voters", "lanjobs node demote NODE"), "NODE", "c", 1))
	passes(a, "voters", "one voter")
	advises(a, "quorum", "lanjobs status says why")
	if status := types(a, "lanjobs status"); !strings.Contains(status, "demote") && !strings.Contains(status, "promote") {
		t.Errorf("status does not say why only one machine votes:\n%s", status)
	}
	types(a, "lanjobs node promote --auto c")
	passes(a, "quorum", "3 voters")

	w.Filter(b, "type filter hook input priority 0; meta l4proto udp numgen inc mod 4 0 drop;")
	advises(a, "network", "Use a cable")
	w.Heal(b)
	passes(a, "network", "")

	c.Kill(syscall.SIGKILL)
	advises(a, "quorum", "Wake c$")
	b.Kill(syscall.SIGKILL)
	advises(a, "quorum", "Wake [bc] or [bc];")
	b.Restart()
	advises(a, "quorum", "Wake c$")
	c.Restart()
	passes(a, "quorum", "3 voters")

	b.Kill(syscall.SIGKILL)
	c.Kill(syscall.SIGKILL)
	types(a, advises(a, "quorum", "lanjobs help lost-quorum$")) // their machines still refuse connections, so they are on
	w.Cut(b)
	w.Cut(c)
	types(a, advises(a, "quorum", "lanjobs recover$")+" --yes --cluster home")
	for _, name := range []string{"b", "c"} {
		types(a, advises(a, "network", "lanjobs node rm "+name)+" --yes")
	}
	passes(a, "quorum", "1 voter")
	passes(a, "network", "")
}

func TestNetDoctorCuresAVoterThatLagsAtDefaultTempo(t *testing.T) {
	l, w := harness.LAN(t)
	systemtest.NeedPrograms(t, "tc")
	w.Cluster()
	a := l.Leader()
	slow := l.Others(a)[0]
	w.Must("tc", "-n", w.Space("lan"), "qdisc", "add", "dev", "v"+slow.Name, "root", "tbf", "rate", "200kbit", "burst", "3k", "latency", "300ms")
	l.Write(filepath.Join(l.Dir, "list"), strings.Repeat(strings.Repeat("x", 999)+"\n", 5000))
	l.Must(a, "run", "--detach", "--require", "no=1", "--lines", "list", "--", "true")
	advises(a, "quorum", "Connect "+slow.Name+" by cable")
	w.Must("tc", "-n", w.Space("lan"), "qdisc", "del", "dev", "v"+slow.Name, "root")
	passes(a, "quorum", "3 voters")
}

// a is joined through a tunnel. It also has a cable straight to b, on which addresses are link-local.
func TestNetDoctorAcceptsATunnelThatTheMembersUse(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	b := w.Host("b")
	l.Start()
	a := w.Host("a")
	types(a, "ip link set eth0 down; ip link set eth0 name wg0 up; ip link add eth1 type veth peer name eth1 netns "+b.Space)
	joins(a, b, types(b, "lanjobs token create"))
	types(b, "ip address add 169.254.0.2/16 dev eth1; ip link set eth1 up")
	types(a, "ip address add 169.254.0.1/16 dev eth1; ip link set eth1 up")
	passes(a, "address", "then the addresses of eth1")
	passes(b, "ports", "both ways: a")
	l.Must(b, "run", "--on", "a", "--", "true")
}

func TestProcDoctorCuresDifferentVersions(t *testing.T) {
	tier.Long(t) // it varies TestProcUpgradeWorkersFirst
	t.Parallel()
	l := harness.NewLab(t)
	old := harness.Release(t, harness.Newest(t))
	b := l.Add("b", fmt.Sprintf("127.0.0.2:%d", l.Port))
	b.Exe = old.Exe
	l.Start()
	a := joins(l.Add("a", fmt.Sprintf("127.0.0.1:%d", l.Port)), b, types(b, "lanjobs token create"))
	if help := types(a, advises(a, "binary", "lanjobs help upgrade")); !strings.Contains(help, "lanjobs restart") {
		t.Errorf("the help does not name the command for one machine:\n%s", help)
	}
	types(b, "lanjobs restart")
	passes(a, "binary", "whole cluster")
}

// A script stands in for nvidia-smi.
func TestProcDoctorCuresCards(t *testing.T) {
	t.Parallel()
	const oneCard, offered = "echo 0, GPU-a, Stand-in, 8192", "offers GPU 0"
	l := harness.NewLab(t)
	a := l.Add("a", fmt.Sprintf("127.0.0.1:%d", l.Port))
	tool(a, "nvidia-smi", oneCard+"; echo 1, GPU-b, Stand-in, 8192")
	l.Start()

	types(a, "lanjobs restart --gpus 1")
	tool(a, "nvidia-smi", oneCard)
	types(a, "lanjobs restart")
	types(a, advises(a, "gpus", "lanjobs restart --gpus auto$"))
	passes(a, "gpus", offered)

	types(a, "lanjobs restart --gpus none")
	types(a, advises(a, "gpus", "lanjobs restart --gpus auto$"))
	passes(a, "gpus", offered)

	tool(a, "nvidia-smi", "echo Failed to initialize NVML: Driver/library version mismatch; exit 18")
	types(a, "lanjobs restart")
	advises(a, "gpus", "fix its driver; after an update, reboot")
	tool(a, "nvidia-smi", oneCard)
	types(a, "lanjobs restart")
	passes(a, "gpus", offered)
}

// podman is real, and a script stands in for a docker without its daemon.
func TestProcDoctorCuresPodman(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	broken := l.Gate("broken")
	podman := podmantest.New(t, l.Exe, fmt.Sprintf("[ ! -e %s ] || export CONTAINERS_CONF=%[1]s", broken))
	a := l.Add("a", fmt.Sprintf("127.0.0.1:%d", l.Port))
	a.Wrap = append([]string{"env"}, podman.Env...)
	l.Write(broken, "[no setting")
	l.Start()
	job := []string{"run", "--image", podmantest.Image, "--", "true"}
	if _, _, code := l.CLI(a, "", job...); code == 0 {
		t.Fatal("a job runs although podman does not")
	}
	cure := advises(a, "containers", "podman info$")
	types(a, "rm "+broken+"; "+cure)
	passes(a, "containers", "for jobs with an image")
	l.Must(a, job...)
}

// A member of such a cluster has only nine contacts.
func TestProcDoctorTestsEveryMachineOfALargeCluster(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("nas")
	for i := range 12 {
		addMachine(l, fmt.Sprint("pc", i+1), l.Node("nas"), "--worker")
	}
	finding(l.Node("pc12"), "ports", "names all others", func(f apitype.Finding) bool { return strings.HasSuffix(f.Text, "both ways: nas, pc1 to pc11") })
}

// The leader still hears a machine that was stopped a moment ago, as it does a laptop in standby that is too old to say that it is frozen.
func TestNetDoctorBlamesNoFirewallForAFrozenNode(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	a := w.Host("a")
	l.Start()
	b := joins(w.Host("b"), a, types(a, "lanjobs token create"))
	passes(a, "ports", "reachable both ways")

	b.Kill(syscall.SIGSTOP)
	defer b.Kill(syscall.SIGCONT)
	if said := types(a, "lanjobs doctor || true"); strings.Contains(said, "ufw allow") {
		t.Errorf("doctor says:\n%s", said)
	}
}

func TestNetDoctorKeepsAFrozenNodeThatRunsDuringItsTests(t *testing.T) {
	t.Parallel()
	l, w := harness.LAN(t)
	a := w.Host("a")
	l.Start()
	b := joins(w.Host("b"), a, types(a, "lanjobs token create"))

	b.Kill(syscall.SIGSTOP)
	defer b.Kill(syscall.SIGCONT)
	l.WaitFor(harness.Patience, "b is silent", func() bool { return l.NodeView(a, "b").State == apitype.NodeSilent })
	// The last test closes its half of a connection, and waits for the node to close the other half.
	const resumeInLastTest = `lanjobs doctor & doctor=$!
		while kill -0 $doctor && ! ss -Htnp state fin-wait-2 | grep -q users; do sleep 0.1; done
		kill -CONT %d; wait $doctor || true`
	if said := types(a, fmt.Sprintf(resumeInLastTest, b.PID())); strings.Contains(said, "node rm") {
		t.Errorf("doctor says:\n%s", said)
	}
}
