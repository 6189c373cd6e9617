//go:build linux

package cgroup

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task/system/systemtest/tier"
)

// An ordinary folder stands in for a control group. The values written to it must match the kernel's documentation.
func TestLimitsAsWritten(t *testing.T) {
	for _, c := range []struct {
		has  string
		l    Limits
		want map[string]string
	}{
		{"cpu io memory pids", Limits{MilliCPU: 500, MemoryMB: 64}, map[string]string{"memory.max": "67108864", "memory.swap.max": "0",
			"memory.oom.group": "1", "cpu.max": "50000 100000", "pids.max": strconv.Itoa(maxProcesses)}},
		{"cpu pids", Limits{MilliCPU: 4000, MemoryMB: 64}, map[string]string{"cpu.max": "400000 100000", "pids.max": strconv.Itoa(maxProcesses)}},
		{"memory", Limits{MilliCPU: 4000, MemoryMB: 1}, map[string]string{"memory.max": "1048576", "memory.swap.max": "0", "memory.oom.group": "1"}},
		{"cpu", Limits{MilliCPU: 1}, map[string]string{"cpu.max": "1000 100000"}}, // the kernel's minimum CPU quota is 1 ms
		{"hugetlb", Limits{MilliCPU: 500, MemoryMB: 64}, nil},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "cgroup.controllers"), []byte(c.has+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		// The kernel provides these files. If limit created them, they would have mode 0, and only root could read them.
		names := []string{"memory.max", "memory.swap.max", "memory.oom.group", "cpu.max", "pids.max"}
		for _, name := range names {
			if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if err := (&Group{dir: dir}).limit(c.l); err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			if got := content(filepath.Join(dir, name)); got != c.want[name] {
				t.Errorf("%s, %+v: %s is %q, want %q", c.has, c.l, name, got, c.want[name])
			}
		}
	}
}

func TestCountOfMemoryKills(t *testing.T) {
	dir := t.TempDir()
	s := &Group{dir: dir}
	if s.Kills().Count() != 0 {
		t.Error("kills without a count")
	}
	if err := os.WriteFile(filepath.Join(dir, "memory.events"), []byte("low 0\nhigh 1\nmax 7\noom 2\noom_kill 3\noom_group_kill 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if n := s.Kills().Count(); n != 3 {
		t.Errorf("%d kills", n)
	}
}

// The control groups of dead guard processes are removed. Groups that have a running guard or are in use stay.
func TestGroupsOfDeadGuardsAreSwept(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	own, ok := ownCgroup()
	if !ok {
		t.Skip("no control groups of version 2 here")
	}
	base := filepath.Join(own, "lanjobstest-sweep"+strconv.Itoa(os.Getpid()))
	if err := os.Mkdir(base, 0o755); err != nil {
		t.Skipf("no right to make control groups here: %v", err)
	}
	dirs := []string{"lanjobs-dead", "lanjobs-dead/c0", "lanjobs-dead/c1", "lanjobs-dead-limited", "lanjobs-dead-limited/c2",
		"lanjobs-old-limited", "lanjobs-live", "lanjobs-live/c0", "lanjobs-live-limited", nodeGroup, "somebody"}
	for _, d := range dirs {
		if err := os.Mkdir(filepath.Join(base, d), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		for _, d := range slices.Backward(append([]string{""}, dirs...)) {
			_ = unix.Rmdir(filepath.Join(base, d))
		}
	})
	lock, err := lockDir(filepath.Join(base, "lanjobs-live"))
	if err != nil {
		t.Fatal(err)
	}
	Base{Dir: base}.RemoveDead()
	_ = unix.Close(lock)
	var left []string
	for _, d := range dirs {
		if _, err := os.Stat(filepath.Join(base, d)); err == nil {
			left = append(left, d)
		}
	}
	if want := "lanjobs-live lanjobs-live/c0 lanjobs-live-limited lanjobs-node somebody"; strings.Join(left, " ") != want {
		t.Errorf("left %v, want %s", left, want)
	}
}

// A killed guard process leaves its control group unlocked, so the restarted node removes the group. The test runs alone, because
// it would also remove the group that another test is just making.
func TestControlGroupOfAKilledGuardIsRemoved(t *testing.T) {
	tier.Medium(t)
	probe := Open("", "probe-killed"+strconv.Itoa(os.Getpid()))
	if probe == nil {
		t.Skip("no control groups of version 2 for us here")
	}
	dir := probe.Dir
	if _, err := lockDir(dir); err == nil {
		t.Error("a living guard's group can be locked")
	}
	_ = unix.Close(probe.lock) // release the lock, as the guard's death would
	for _, s := range probe.free {
		s.release()
	}
	// A process that another test forks at this moment has the lock too, until it runs its program.
	until(t, "its group is gone", func() bool {
		Base{Dir: filepath.Dir(dir)}.RemoveDead()
		_, err := os.Stat(dir)
		return os.IsNotExist(err)
	})
}

// systemd removes the empty groups of a service when it restarts it. The guard lives on, and must still start tasks.
func TestGroupsThatSystemdRemovedAreMadeAgain(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	p := Open("", "probe-trimmed"+strconv.Itoa(os.Getpid()))
	if p == nil {
		t.Skip("no control groups of version 2 for us here")
	}
	defer p.Close(func() {})
	until(t, "its groups are removed", func() bool { return removeGroups(p.Dir, false) })
	group := p.get()
	if group == nil || !group.works() {
		t.Fatal("no process starts in the next group")
	}
	p.Put(group)
}

func content(path string) string {
	b, _ := os.ReadFile(path) // a missing file counts as empty
	return strings.TrimSpace(string(b))
}

func until(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !ok(); time.Sleep(3 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("not within a minute: " + what)
		}
	}
}
