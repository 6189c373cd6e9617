package cgroup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestLowestQuotaOfAGroupAndItsParentsCounts(t *testing.T) {
	for want, files := range map[int]map[string]string{
		8000: {"v2/a/b/cpu.max": "max 100000", "v2/a/cpu.max": "900000 100000", "v2/other/cpu.max": "1000 100000"},
		500:  {"v2/a/b/cpu.max": "200000 100000", "v2/a/cpu.max": "25000 50000"},
		1500: {"v2/cpu.max": "150000 100000"},
		250:  {"v1/c/cpu.cfs_quota_us": "25000", "v1/c/cpu.cfs_period_us": "100000", "v1/cpu.cfs_quota_us": "-1", "v1/cpu.cfs_period_us": "100000"},
	} {
		dir := t.TempDir()
		for name, text := range files {
			path := filepath.Join(dir, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text+"\n"), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		m := membership{groups: "2:cpuset:/docker/other\n1:cpu,cpuacct:/docker/c\n0::/a/b\n", mounts: fmt.Sprintf(`
1 0 0:1 / %[1]s/set rw - cgroup cgroup rw,cpuset
2 0 0:2 /docker %[1]s/v1 rw shared:1 - cgroup cgroup rw,cpu,cpuacct
3 0 0:3 / %[1]s/v2 rw - cgroup2 cgroup2 rw
`, dir)}
		if got := m.limitCPU(8000); got != want {
			t.Errorf("%v: %d, want %d", files, got, want)
		}
	}
}
