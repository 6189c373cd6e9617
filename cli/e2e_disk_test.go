//go:build e2e && linux

package cli_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// smallDisk puts the data folder of a node on a file system of its own, with the given number of megabytes.
func (n *member) smallDisk(mb int) {
	n.lab.t.Helper()
	if os.Geteuid() != 0 {
		n.lab.t.Skip("mounting a small disk needs root")
	}
	if err := os.MkdirAll(n.dir, 0o700); err != nil {
		n.lab.t.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", n.dir, "tmpfs", 0, fmt.Sprintf("size=%dm,mode=700", mb)); err != nil {
		n.lab.t.Skipf("no small disk can be mounted here: %v", err)
	}
	n.lab.t.Cleanup(func() { _ = syscall.Unmount(n.dir, syscall.MNT_DETACH) })
}

// fillDisk fills the disk and returns a function that frees the space.
func (n *member) fillDisk() (free func()) {
	n.lab.t.Helper()
	path := filepath.Join(n.dir, "ballast")
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		n.lab.t.Fatal(err)
	}
	for size := 1 << 20; size >= 1; {
		if _, err := f.Write(make([]byte, size)); errors.Is(err, syscall.ENOSPC) {
			size /= 2
		} else if err != nil {
			n.lab.t.Fatal(err)
		}
	}
	_ = f.Close()
	return func() {
		if err := os.Remove(path); err != nil {
			n.lab.t.Error(err)
		}
	}
}

// TestProcDiskFull: a leader with a full disk hands over leadership and says why. The others continue, and no acknowledged change is lost.
// When there is space again, the node takes part without a restart.
func TestProcDiskFull(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	for i, name := range []string{"a", "b", "c"} {
		l.add(name, fmt.Sprintf("127.0.0.%d:%d", i+1, l.port))
	}
	for _, n := range l.nodes { // any node may be the leader
		n.smallDisk(64)
	}
	l.start()
	full := l.leader()
	stay := l.others(full)
	free := full.fillDisk()
	var ids []string
	submit := func(n int) {
		for i := range n {
			ids = append(ids, l.submit(stay[i%2], l.file(fmt.Sprintf("j%d", len(ids)), lease(60*time.Second)+"\nretry: {attempts: 5}\nplacement: {require: [node!="+full.name+"]}", "say start; say end")))
		}
	}
	submit(20)
	l.waitFor(60*time.Second, "another one leads", func() bool {
		v := l.status(stay[0])
		return v.Leader != "" && v.LeaderName != full.name && v.Health != "no_leader"
	})
	l.says(full, 30*time.Second, "is full")
	submit(5)
	for _, id := range ids {
		l.ends(stay[0], id, task.JobSucceeded, 60*time.Second)
	}
	pid := full.pid()
	if syscall.Kill(pid, 0) != nil {
		t.Fatal("it has died of a full disk")
	}
	free()
	l.readies(stay[0], 3, 60*time.Second)
	l.waitFor(60*time.Second, "it has caught up", func() bool { v := l.survey(full); return upToDate(v, full.name) })
	if full.pid() != pid {
		t.Error("it was started again")
	}
	free = full.fillDisk()
	// Started on a full disk, the node says what is wrong and what to do.
	full.kill(syscall.SIGKILL)
	full.restart()
	ended := func() bool {
		select {
		case <-full.gone:
			return true
		default:
			return false
		}
	}
	l.waitFor(60*time.Second, "it ends, or what it had to write fitted into freed pages", func() bool { return ended() || l.status(full).Leader != "" })
	free()
	if ended() {
		if !full.logged("is full") || !full.logged("Free about") {
			t.Error("a start on a full disk does not say what to do")
		}
		full.restart()
	}
	l.readies(stay[0], 3, 60*time.Second)
	l.waitFor(60*time.Second, "it says no more that the disk is full", func() bool { return !strings.Contains(l.notices(full), "is full") })
}

// upToDate reports whether a machine's log is as long as the longest one.
func upToDate(v *transport.RecoverView, name string) bool {
	for _, s := range v.Machines {
		if s.Name == name {
			return s.LastIndex > 0 && s.Behind == 0
		}
	}
	return false
}

// TestProcReadOnlyFolder: the error names a folder that cannot be written, and what to do.
func TestProcReadOnlyFolder(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	n := l.add("a", fmt.Sprintf("127.0.0.1:%d", l.port))
	n.smallDisk(16)
	if err := syscall.Mount("", n.dir, "", syscall.MS_REMOUNT|syscall.MS_RDONLY, ""); err != nil {
		t.Skipf("cannot be mounted read-only here: %v", err)
	}
	_, diag, code := l.cli(n, "", "serve")
	if code == 0 || !strings.Contains(diag, "is read-only") || !strings.Contains(diag, "--data-dir") {
		t.Errorf("exit %d %s", code, diag)
	}
}

// ownDisk puts the data folder of a node on a disk of its own. hang stops the disk from answering, until mend.
func (n *member) ownDisk() {
	n.lab.t.Helper()
	if os.Geteuid() != 0 {
		n.lab.t.Skip("mounting a disk needs root")
	}
	image := n.dir + ".img"
	if err := errors.Join(os.MkdirAll(n.dir, 0o700), os.WriteFile(image, nil, 0o600), os.Truncate(image, 200<<20)); err != nil {
		n.lab.t.Fatal(err)
	}
	for _, words := range [][]string{{"mkfs.ext4", "-q", image}, {"mount", "-o", "loop", image, n.dir}, {"chmod", "700", n.dir}, {"fsfreeze", "-f", n.dir}, {"fsfreeze", "-u", n.dir}} {
		if out, code := n.lab.command(words...); code != 0 {
			n.lab.t.Skipf("no disk can be mounted and stopped here: %s: %s", words[0], out)
		}
		if words[0] == "mount" {
			n.lab.t.Cleanup(func() {
				n.lab.command("fsfreeze", "-u", n.dir)
				_ = syscall.Unmount(n.dir, syscall.MNT_DETACH)
			})
		}
	}
}

func (n *member) hang() (mend func()) {
	n.lab.t.Helper()
	if out, code := n.lab.command("fsfreeze", "-f", n.dir); code != 0 {
		n.lab.t.Fatal(out)
	}
	return func() {
		if out, code := n.lab.command("fsfreeze", "-u", n.dir); code != 0 {
			n.lab.t.Error(out)
		}
	}
}

// TestProcDiskHangs: a machine with a hanging disk loses its work and its leadership, and the others say why. When the disk answers again,
// the machine takes part by itself.
func TestProcDiskHangs(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	for i, name := range []string{"a", "b", "c"} {
		l.add(name, fmt.Sprintf("127.0.0.%d:%d", i+1, l.port))
	}
	for _, n := range l.nodes {
		n.ownDisk()
	}
	l.start()
	lead := l.leader()
	id := l.submit(lead, l.file("long", lease(20*time.Second), untilGate))
	var stuck *member
	l.waitFor(60*time.Second, "it runs on a machine that does not lead", func() bool {
		for _, n := range l.others(lead) {
			if l.state(lead, n.name).Running > 0 {
				stuck = n
			}
		}
		return stuck != nil
	})
	mend := stuck.hang()
	door := l.others(lead, stuck)[0]
	l.says(door, 60*time.Second, "disk of "+stuck.name+" does not answer")
	l.waitFor(60*time.Second, "it goes on elsewhere", func() bool { return l.state(door, door.name).Running+l.state(door, lead.name).Running > 0 })
	if s := l.state(door, stuck.name); s.State != "unable" || s.Running != 0 {
		t.Errorf("%s is %s and holds %d", stuck.name, s.State, s.Running)
	}
	if out, _, _ := l.cli(door, "", "doctor"); !strings.Contains(out, "the disk of "+stuck.name+" does not answer") {
		t.Errorf("doctor on another machine does not name it:\n%s", out)
	}
	mend()
	l.readies(door, 3, 60*time.Second)

	mend = lead.hang()
	l.submit(door, l.file("meanwhile", "", "say start")) // a new leader must accept this job
	if now := l.status(door).LeaderName; now == lead.name {
		t.Errorf("%s leads on with a disk that does not answer", now)
	}
	mend()
	l.readies(door, 3, 60*time.Second)
	l.open("long")
	l.ends(door, id, task.JobSucceeded, 60*time.Second)
	l.ledger.noOverlap(t, "long")
}

// Each recovery on a full disk fails and says why. When there is space again, a recovery succeeds.
func TestProcRecoverOnFullDisk(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	for i, name := range []string{"a", "b", "c"} {
		l.add(name, fmt.Sprintf("127.0.0.%d:%d", i+1, l.port))
	}
	survivor := l.nodes[2]
	survivor.smallDisk(64)
	l.start()
	for _, name := range []string{"one", "two", "three"} { // a recovery writes these 300 KiB again
		l.ends(survivor, l.submit(survivor, "name: "+name+"\nrun: exit\nenv: {A: "+strings.Repeat("x", 100<<10)+"}"), task.JobSucceeded, time.Minute)
	}
	l.waitFor(time.Minute, "the survivor has all jobs", func() bool { return upToDate(l.survey(survivor), survivor.name) })
	l.cutPower(l.others(survivor)...)
	l.waitFor(30*time.Second, "no leader", func() bool { return l.status(survivor).Health == "no_leader" })
	spare := filepath.Join(survivor.dir, "spare")
	l.write(spare, strings.Repeat("x", 160<<10)) // enough space to restart the node, but not to recover
	free := survivor.fillDisk()
	l.says(survivor, time.Minute, "is full")
	l.want(survivor, 7, "is full", "recover", "--yes", "--cluster", "home")
	l.write(spare, "")
	for range 2 {
		l.want(survivor, 1, "no space left", "recover", "--yes", "--cluster", "home")
	}
	free()
	l.must(survivor, "recover", "--yes", "--cluster", "home")
}
