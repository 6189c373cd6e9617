//go:build e2e && linux

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// diskIsFull is in the notice of a full disk. Without the colon, it is in the warning about little space too.
const diskIsFull = "is full:"

// TestProcDiskFull: a leader with a full disk hands over leadership and says why. The others continue, and no acknowledged change is lost.
// When there is space again, the node takes part without a restart.
func TestProcDiskFull(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	for i, name := range []string{"a", "b", "c"} {
		l.Add(name, fmt.Sprintf("127.0.0.%d:%d", i+1, l.Port))
	}
	for _, n := range l.Nodes { // any node may be the leader
		n.SmallDisk(64)
	}
	l.Start()
	full := l.Leader()
	stay := l.Others(full)
	free := full.FillDisk()
	var ids []string
	submit := func(n int) {
		for i := range n {
			ids = append(ids, l.Submit(stay[i%2], l.File(fmt.Sprintf("j%d", len(ids)), harness.Lease(60*time.Second)+"\nretry: {attempts: 5}\nplacement: {require: [node!="+full.Name+"]}", "say start; say end")))
		}
	}
	submit(20)
	l.WaitFor(60*time.Second, "another one leads", func() bool {
		v := l.Status(stay[0])
		return v.Leader != "" && v.LeaderName != full.Name && v.Health != "no_leader"
	})
	says(l, full, 30*time.Second, diskIsFull)
	submit(5)
	for _, id := range ids {
		l.Ends(stay[0], id, task.JobSucceeded, 60*time.Second)
	}
	pid := full.PID()
	if syscall.Kill(pid, 0) != nil {
		t.Fatal("it has died of a full disk")
	}
	free()
	readies(l, stay[0], 3, 60*time.Second)
	l.WaitFor(60*time.Second, "it has caught up", func() bool { v := survey(l, full); return upToDate(v, full.Name) })
	if full.PID() != pid {
		t.Error("it was started again")
	}
	free = full.FillDisk()
	// Started on a full disk, the node says what is wrong and what to do.
	full.Kill(syscall.SIGKILL)
	full.Restart()
	ended := func() bool {
		select {
		case <-full.Gone:
			return true
		default:
			return false
		}
	}
	l.WaitFor(60*time.Second, "it ends, or what it had to write fitted into freed pages", func() bool { return ended() || l.Status(full).Leader != "" })
	free()
	if ended() {
		if !full.Logged("is full") || !full.Logged("Free about") {
			t.Error("a start on a full disk does not say what to do")
		}
		full.Restart()
	}
	readies(l, stay[0], 3, 60*time.Second)
	l.WaitFor(60*time.Second, "it says no more that the disk is full", func() bool { return !strings.Contains(notices(l, full), diskIsFull) })
}

// upToDate reports whether a machine's log is as long as the longest one.
func upToDate(v *apitype.RecoverView, name string) bool {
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
	l := harness.NewLab(t)
	n := l.Add("a", fmt.Sprintf("127.0.0.1:%d", l.Port))
	n.SmallDisk(16)
	if err := syscall.Mount("", n.Dir, "", syscall.MS_REMOUNT|syscall.MS_RDONLY, ""); err != nil {
		t.Skipf("cannot be mounted read-only here: %v", err)
	}
	_, diag, code := l.CLI(n, "", "serve")
	if code == 0 || !strings.Contains(diag, "is read-only") || !strings.Contains(diag, "--data-dir") {
		t.Errorf("exit %d %s", code, diag)
	}
}

// A machine with a hanging disk loses its work and its leadership, and the others say why. When the disk answers again,
// the machine takes part by itself.
func TestProcDiskHangsAtDefaultTempo(t *testing.T) {
	l := harness.NewLab(t)
	for i, name := range []string{"a", "b", "c"} {
		l.Add(name, fmt.Sprintf("127.0.0.%d:%d", i+1, l.Port))
	}
	for _, n := range l.Nodes {
		n.OwnDisk()
	}
	l.Start()
	lead := l.Leader()
	id := l.Submit(lead, l.File("long", harness.Lease(20*time.Second), harness.UntilGate))
	var stuck *harness.Member
	l.WaitFor(60*time.Second, "it runs on a machine that does not lead", func() bool {
		for _, n := range l.Others(lead) {
			if state(l, lead, n.Name).Running > 0 {
				stuck = n
			}
		}
		return stuck != nil
	})
	mend := stuck.Hang()
	door := l.Others(lead, stuck)[0]
	says(l, door, 60*time.Second, "disk of "+stuck.Name+" does not answer")
	l.WaitFor(60*time.Second, "it goes on elsewhere", func() bool { return state(l, door, door.Name).Running+state(l, door, lead.Name).Running > 0 })
	if s := state(l, door, stuck.Name); s.State != "unable" || s.Running != 0 {
		t.Errorf("%s is %s and holds %d", stuck.Name, s.State, s.Running)
	}
	if out, _, _ := l.CLI(door, "", "doctor"); !strings.Contains(out, "the disk of "+stuck.Name+" does not answer") {
		t.Errorf("doctor on another machine does not name it:\n%s", out)
	}
	mend()
	readies(l, door, 3, 60*time.Second)

	mend = lead.Hang()
	l.Submit(door, l.File("meanwhile", "", "say start")) // a new leader must accept this job
	if now := l.Status(door).LeaderName; now == lead.Name {
		t.Errorf("%s leads on with a disk that does not answer", now)
	}
	mend()
	readies(l, door, 3, 60*time.Second)
	l.Open("long")
	l.Ends(door, id, task.JobSucceeded, 60*time.Second)
	l.Ledger.NoOverlap(t, "long")
}

// Each recovery on a full disk fails and says why. When there is space again, a recovery succeeds.
func TestProcRecoverOnFullDisk(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	for i, name := range []string{"a", "b", "c"} {
		l.Add(name, fmt.Sprintf("127.0.0.%d:%d", i+1, l.Port))
	}
	survivor := l.Nodes[2]
	survivor.SmallDisk(64)
	l.Start()
	for _, name := range []string{"one", "two", "three"} { // a recovery writes these 300 KiB again
		l.Ends(survivor, l.Submit(survivor, "name: "+name+"\nrun: exit\nenv: {A: "+strings.Repeat("x", 100<<10)+"}"), task.JobSucceeded, time.Minute)
	}
	l.WaitFor(time.Minute, "the survivor has all jobs", func() bool { return upToDate(survey(l, survivor), survivor.Name) })
	cutPower(l, l.Others(survivor)...)
	l.WaitFor(30*time.Second, "no leader", func() bool { return l.Status(survivor).Health == "no_leader" })
	spare := filepath.Join(survivor.Dir, "spare")
	l.Write(spare, strings.Repeat("x", 160<<10)) // enough space to restart the node, but not to recover
	free := survivor.FillDisk()
	says(l, survivor, time.Minute, diskIsFull)
	l.Want(survivor, 7, "is full", "recover", "--yes", "--cluster", "home")
	l.Write(spare, "")
	for range 2 {
		l.Want(survivor, 1, "no space left", "recover", "--yes", "--cluster", "home")
	}
	free()
	l.Must(survivor, "recover", "--yes", "--cluster", "home")
}
