package cgroup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/moby/sys/mountinfo"
)

func TestMemoryOfAGroupAndItsParents(t *testing.T) {
	type seen struct {
		total, available, kills uint64
		reachedMB               int
	}
	const mib = 1 << 20
	for want, files := range map[seen]map[string]any{
		{100, 50, 1, 0}: {"v2/a/b/memory.max": "max", "v2/a/memory.events": "oom 0 oom_kill 1", "v2/a/b/node/memory.events": "oom_kill 9"},
		{10, 4, 2, 0}: {"v2/a/memory.max": 10 * mib, "v2/a/memory.current": 9 * mib, "v2/a/memory.stat": "active_file 1048576 inactive_file 2097152",
			"v2/a/b/memory.max": 20 * mib, "v2/a/b/memory.events": "oom 0 oom_kill 2"},
		{20, 20, 3, 20}: {"v2/a/b/memory.max": 20 * mib, "v2/a/b/memory.events": "oom 1 oom_kill 3"},
		{10, 2, 4, 0}: {"v1/memory.limit_in_bytes": 10 * mib, "v1/memory.usage_in_bytes": 9 * mib, "v1/memory.stat": "inactive_file 0 total_inactive_file 1048576",
			"v1/c/memory.limit_in_bytes": "9223372036854771712", "v1/c/memory.oom_control": "oom_kill_disable 0 oom_kill 4"},
		{20, 20, 5, 20}: {"v1/c/memory.limit_in_bytes": 20 * mib, "v1/c/memory.max_usage_in_bytes": 20 * mib, "v1/c/memory.oom_control": "oom_kill 5"},
	} {
		dir := t.TempDir()
		for name, text := range files {
			path := filepath.Join(dir, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, fmt.Appendln(nil, text), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		m := membership{groups: "1:memory:/c\n0::/a/b/node\n", mounts: []*mountinfo.Info{
			{Root: "/", Mountpoint: dir + "/v1", FSType: "cgroup", VFSOptions: "rw,memory"},
			{Root: "/", Mountpoint: dir + "/v2", FSType: "cgroup2", VFSOptions: "rw"},
		}}
		total, available := m.limitMemory(100*mib, 50*mib)
		kills := m.killsAround(dir + "/v2/a/b")
		if got := (seen{total / mib, available / mib, kills.Count(), kills.ReachedLimitMB()}); got != want {
			t.Errorf("%v: %v, want %v", files, got, want)
		}
	}
	if got := (membership{}).killsAround(""); got != MachineKills {
		t.Errorf("without groups: %s", got)
	}
}
