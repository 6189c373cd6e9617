package runner

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/cgroup"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
)

// Only on Linux does the guard adopt orphans, and can it read the environment and the start time of every program.

func TestNoProcessOutlivesNodeAndGuard(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "setsid", "timeout")
	t.Parallel()
	bothWays(t, func(t *testing.T, change func(*Config)) {
		p := newPlace(t)
		b := p.nodeToLose(change)
		b.start(p.spec(`stay='trap "" HUP TERM; echo $$ > "$0"; exec sleep 300'
setsid sh -c "$stay" "$OUT/setsid" &
(setsid env -i /bin/sh -c "$stay" "$OUT/daemon" &)
timeout 300 sh -c "$stay" "$OUT/timeout" | sh -c "$stay" "$OUT/pipe"`), far())
		pids := task.Map([]string{"setsid", "daemon", "timeout", "pipe"}, p.wait)
		watcher := p.watcher()
		if line := content("/proc/" + itoa(watcher) + "/cmdline"); strings.Contains(strings.ToLower(line), "lanjobs") || strings.Contains(line, self(t)) {
			t.Errorf("a kill by name would hit the watcher: %q", line)
		}
		if err := b.r.Close(); err != nil {
			t.Fatal(err)
		}
		p.signal(watcher, syscall.SIGTERM)
		p.signal(-p.guard(), syscall.SIGKILL)
		for _, pid := range append(pids, itoa(watcher)) {
			until(t, "process "+pid+" has ended", func() bool { return content("/proc/"+pid+"/cmdline") == "" })
		}
	})
}

// Even if the journal file is lost, leftover task processes are found by their environment and killed.
func TestJournalLost(t *testing.T) {
	tier.Medium(t)
	needPrograms(t, "setsid")
	t.Parallel()
	p := newPlace(t)
	a := newAgent(t, p.dir)
	a.start(first(), p.stamps(`setsid sleep 300 & `), far())
	p.wait("stamps")
	a.kill()
	p.signal(p.watcher(), syscall.SIGKILL)
	p.signal(p.guard(), syscall.SIGKILL)
	journals, _ := filepath.Glob(files.GuardDir(p.dir) + "/*.journal")
	for _, path := range journals {
		j, card, err := guard.OpenJournal(path)
		if err != nil {
			t.Fatal(err)
		}
		_ = j.Close()
		if err := os.Remove(path); err != nil && !os.IsNotExist(err) {
			t.Fatal(err)
		}
		t.Cleanup(func() { cgroup.Remove(card.Cgroup, func() { time.Sleep(time.Millisecond) }) }) // only the removed journal named this control group
	}
	a = newAgent(t, p.dir)
	p.nothing()
	if len(a.held) != 0 {
		t.Errorf("held %+v", a.held)
	}
}

// The node must not kill an unrelated process that has reused the pid of a dead guard's command.
func TestReusedPidIsNotKilled(t *testing.T) {
	tier.Medium(t)
	cmd := exec.Command("sleep", "600")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	now, pid := sysclock.New().Boot(), cmd.Process.Pid
	mark := files.MarkName + "=" + filepath.Join(t.TempDir(), "attempt", "x1") // the process does not have this variable
	if n, err := killTargets([]target{{pid: pid, heard: now.Add(-time.Hour), mark: mark}}, 0, nil); n != 0 || err != nil {
		t.Errorf("%d killed: %v", n, err)
	}
	if n, err := killTargets([]target{{pid: pid, heard: now, mark: mark}}, 0, nil); n != 1 || err != nil {
		t.Errorf("its own: %d killed: %v", n, err)
		_ = cmd.Process.Kill()
	}
	_ = cmd.Wait()
}
