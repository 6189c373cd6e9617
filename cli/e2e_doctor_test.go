//go:build e2e && linux

package cli_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/container/podmantest"
)

// These tests cause a fault, follow the cure that lanjobs doctor names, and see the check pass. The cures that need systemd are in make vm.

func isFault(f task.Finding) bool { return f.Level == task.LevelWarn || f.Level == task.LevelBad }
func isOK(f task.Finding) bool    { return f.Level == task.LevelOK }

// finding runs lanjobs doctor until the result of a check is as wanted. A check that doctor leaves out has passed.
func (n *member) finding(check, what string, wanted func(task.Finding) bool) (f task.Finding) {
	n.lab.t.Helper()
	defer func() {
		if !wanted(f) {
			n.lab.t.Logf("doctor says %+v", f)
		}
	}()
	n.lab.waitFor(patience, fmt.Sprintf("doctor's check %s on %s %s", check, n.name, what), func() bool {
		var all task.List[task.DoctorView]
		if !n.lab.ask(n, &all, "doctor") || len(all.Items) != 1 {
			return false
		}
		f = task.Finding{Level: task.LevelOK}
		if i := slices.IndexFunc(all.Items[0].Findings, func(f task.Finding) bool { return f.Check == check }); i >= 0 {
			f = all.Items[0].Findings[i]
		}
		return wanted(f)
	})
	return f
}

// advises waits until a check's text or cure matches a regular expression, and returns the words that match.
func (n *member) advises(check, pattern string) string {
	n.lab.t.Helper()
	words := regexp.MustCompile(pattern)
	find := func(f task.Finding) string { return words.FindString(strings.TrimSpace(f.Text + " " + f.Fix)) }
	return find(n.finding(check, "names "+pattern, func(f task.Finding) bool { return find(f) != "" }))
}

// passes waits until a check passes with a text that has some words.
func (n *member) passes(check, words string) {
	n.lab.t.Helper()
	n.finding(check, "passes with "+words, func(f task.Finding) bool { return isOK(f) && strings.Contains(f.Text, words) })
}

// types runs a line in a shell on the node's machine, and returns what it prints.
func (n *member) types(line string) string {
	n.lab.t.Helper()
	script := fmt.Sprintf("export PATH=%s:$PATH LANJOBS_DATA_DIR=%s; %s", filepath.Dir(n.lab.exe), n.dir, line)
	out, code := n.lab.command(slices.Concat(n.wrap, []string{"sh", "-ec", script})...)
	if code != 0 {
		n.lab.t.Fatalf("%s: exit %d\n%s", line, code, out)
	}
	return out
}

// joins starts a node that joins another with the token in a text, and waits until it is ready.
func (n *member) joins(peer *member, text string) *member {
	n.lab.t.Helper()
	n.spawn("join", peer.peer, "--foreground", "--token", regexp.MustCompile(`LJ1-\S+`).FindString(text), "--node-name", n.name, "--listen", n.listen)
	n.lab.waitFor(patience, n.name+" is ready", func() bool { return n.lab.ready(n.lab.status(peer)) == len(n.lab.nodes) })
	return n
}

// tool gives a node a program, which is a shell script. The node's first tool must come before its start.
func (n *member) tool(name, script string) {
	n.lab.t.Helper()
	dir := n.dir + ".bin"
	if os.Mkdir(dir, 0o700) == nil {
		n.wrap = append(n.wrap, "env", "PATH="+dir+":"+os.Getenv("PATH"))
	}
	n.types(fmt.Sprintf("printf '#!/bin/sh\\n%%s\\n' %s >%s/new; chmod +x %[2]s/new; mv %[2]s/new %[2]s/%s", shellQuote(script), dir, name))
}

func TestNetDoctorCuresTheDataFolder(t *testing.T) {
	t.Parallel()
	l, w := lan(t)
	a := w.host("a")
	const mount = `cd "${LANJOBS_DATA_DIR%/*}"; mkdir -m 700 a; truncate -s 3G a.img; mkfs.ext4 -q -m 0 -J size=8 a.img; mount -o loop a.img a; chmod 700 a`
	if out, code := l.command("env", "LANJOBS_DATA_DIR="+a.dir, "sh", "-ec", mount); code != 0 {
		t.Skipf("no disk can be mounted here: %s", out)
	}
	t.Cleanup(func() { _ = syscall.Unmount(a.dir, syscall.MNT_DETACH) })
	l.start()

	var disk syscall.Statfs_t
	if err := syscall.Statfs(a.dir, &disk); err != nil {
		t.Fatal(err)
	}
	for leftMB, cure := range map[int64]string{150: "Free some disk space: below", 1500: "Free some disk space$"} {
		w.must("fallocate", "-l", fmt.Sprint(int64(disk.Bavail)*int64(disk.Bsize)-leftMB<<20), a.dir+"/ballast")
		a.advises("disk", cure)
		w.must("rm", a.dir+"/ballast")
		a.passes("disk", "free")
	}

	a.kill(syscall.SIGTERM)
	a.types(a.advises("node", "lanjobs restart$"))
	a.passes("node", "")

	w.must("chmod", "777", a.dir)
	a.advises(task.UpgradableCheck, `\(chmod go-w\)`)
	a.types("chmod go-w " + a.dir)
	a.passes(task.UpgradableCheck, "")
}

func TestProcDoctorCuresAPathThatIsTooLong(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	long := l.add(strings.Repeat("long", 30), "")
	long.wrap = []string{"env", "XDG_RUNTIME_DIR=", "TMPDIR=" + long.dir} // or the socket would move there
	if said := long.types("lanjobs doctor || true"); !strings.Contains(said, "shorter --data-dir") {
		t.Errorf("doctor says:\n%s", said)
	}
	if said := long.types("lanjobs doctor --data-dir " + l.dir + " || true"); !regexp.MustCompile(`ok +paths`).MatchString(said) {
		t.Errorf("with a shorter folder, doctor says:\n%s", said)
	}
}

func TestNetDoctorCuresTheQuorum(t *testing.T) {
	t.Parallel()
	l, w := lan(t)
	a := w.host("a")
	l.start()
	b := w.host("b").joins(a, a.types("lanjobs token create"))
	c := w.host("c").joins(a, a.types(a.advises("quorum", "lanjobs token create$")))
	a.passes("quorum", "3 voters")

	// All nodes of a test run on one machine.
	a.types(strings.Replace(a.advises("voters", "lanjobs node demote NODE"), "NODE", "c", 1))
	a.passes("voters", "one voter")
	a.advises("quorum", "lanjobs status says why")
	if status := a.types("lanjobs status"); !strings.Contains(status, "demote") && !strings.Contains(status, "promote") {
		t.Errorf("status does not say why only one machine votes:\n%s", status)
	}
	a.types("lanjobs node promote --auto c")
	a.passes("quorum", "3 voters")

	w.filter(b, "type filter hook input priority 0; meta l4proto udp numgen inc mod 4 0 drop;")
	a.advises("network", "Use a cable")
	w.heal(b)
	a.passes("network", "")

	c.kill(syscall.SIGKILL)
	a.advises("quorum", "Wake c$")
	b.kill(syscall.SIGKILL)
	a.advises("quorum", "Wake [bc] or [bc];")
	b.restart()
	a.advises("quorum", "Wake c$")
	c.restart()
	a.passes("quorum", "3 voters")

	b.kill(syscall.SIGKILL)
	c.kill(syscall.SIGKILL)
	a.types(a.advises("quorum", "lanjobs help lost-quorum"))
	a.types(a.advises("quorum", "lanjobs recover$") + " --yes --cluster home")
	for _, name := range []string{"b", "c"} {
		a.types(strings.Replace(a.advises("network", "lanjobs node rm NAME"), "NAME", name, 1) + " --yes")
	}
	a.passes("quorum", "1 voter")
	a.passes("network", "")
}

func TestNetDoctorCuresAVoterThatLags(t *testing.T) {
	t.Parallel()
	l, w := lan(t)
	needPrograms(t, "tc")
	w.cluster()
	a := l.leader()
	slow := l.others(a)[0]
	w.must("tc", "-n", w.space("lan"), "qdisc", "add", "dev", "v"+slow.name, "root", "tbf", "rate", "200kbit", "burst", "3k", "latency", "300ms")
	l.write(filepath.Join(l.dir, "list"), strings.Repeat(strings.Repeat("x", 999)+"\n", 5000))
	l.must(a, "run", "--detach", "--require", "no=1", "--lines", "list", "--", "true")
	a.advises("quorum", "Connect "+slow.name+" by cable")
	w.must("tc", "-n", w.space("lan"), "qdisc", "del", "dev", "v"+slow.name, "root")
	a.passes("quorum", "3 voters")
}

// a is joined through a tunnel. It also has a cable straight to b, on which addresses are link-local.
func TestNetDoctorCuresTheAddress(t *testing.T) {
	t.Parallel()
	l, w := lan(t)
	b := w.host("b")
	l.start()
	a := w.host("a")
	a.types("ip link set eth0 down; ip link set eth0 name wg0 up; ip link add eth1 type veth peer name eth1 netns " + b.space)
	a.joins(b, b.types("lanjobs token create"))
	b.types("ip address add 169.254.0.2/16 dev eth1; ip link set eth1 up")
	a.types("ip address add 169.254.0.1/16 dev eth1; ip link set eth1 up")
	a.types(a.advises("address", "lanjobs restart --listen .*"))
	a.passes("address", "169.254.0.1")
	b.passes("ports", "both ways: a")
	l.must(b, "run", "--on", "a", "--", "true")
}

func TestProcDoctorCuresDifferentVersions(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	all := releases(t)
	old := release(t, all[len(all)-1])
	b := l.add("b", fmt.Sprintf("127.0.0.2:%d", l.port))
	b.exe = old.exe
	l.start()
	a := l.add("a", fmt.Sprintf("127.0.0.1:%d", l.port)).joins(b, b.types("lanjobs token create"))
	if help := a.types(a.advises("binary", "lanjobs help upgrade")); !strings.Contains(help, "lanjobs restart") {
		t.Errorf("the help does not name the command for one machine:\n%s", help)
	}
	b.types("lanjobs restart")
	a.passes("binary", "whole cluster")
}

// A script stands in for nvidia-smi.
func TestProcDoctorCuresCards(t *testing.T) {
	t.Parallel()
	const oneCard, offered = "echo 0, GPU-a, Stand-in, 8192", "offers card 0"
	l := newLab(t)
	a := l.add("a", fmt.Sprintf("127.0.0.1:%d", l.port))
	a.tool("nvidia-smi", oneCard+"; echo 1, GPU-b, Stand-in, 8192")
	l.start()

	a.types("lanjobs restart --gpus 1")
	a.tool("nvidia-smi", oneCard)
	a.types("lanjobs restart")
	a.types(a.advises("gpus", "lanjobs restart --gpus auto$"))
	a.passes("gpus", offered)

	a.types("lanjobs restart --gpus none")
	a.types(a.advises("gpus", "lanjobs restart --gpus auto$"))
	a.passes("gpus", offered)

	a.tool("nvidia-smi", "echo Failed to initialize NVML: Driver/library version mismatch; exit 18")
	a.types("lanjobs restart")
	a.advises("gpus", "mend its driver; after an update, reboot")
	a.tool("nvidia-smi", oneCard)
	a.types("lanjobs restart")
	a.passes("gpus", offered)
}

// podman is real, and a script stands in for a docker without its daemon.
func TestProcDoctorCuresPodman(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	broken := l.gate("broken")
	podman := podmantest.New(t, l.exe, fmt.Sprintf("[ ! -e %s ] || export CONTAINERS_CONF=%[1]s", broken))
	a := l.add("a", fmt.Sprintf("127.0.0.1:%d", l.port))
	a.wrap = append([]string{"env"}, podman.Env...)
	l.write(broken, "[no setting")
	l.start()
	job := []string{"run", "--image", podmantest.Image, "--", "true"}
	if _, _, code := l.cli(a, "", job...); code == 0 {
		t.Fatal("a job runs although podman does not")
	}
	cure := a.advises("containers", "podman info$")
	a.types("rm " + broken + "; " + cure)
	a.passes("containers", "for jobs with an image")
	l.must(a, job...)
}
