package cgroup

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/moby/sys/mountinfo"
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
		m := membership{groups: "2:cpuset:/docker/other\n1:cpu,cpuacct:/docker/c\n0::/a/b\n", mounts: []*mountinfo.Info{
			{Root: "/", Mountpoint: dir + "/set", FSType: "cgroup", VFSOptions: "rw,cpuset"},
			{Root: "/docker", Mountpoint: dir + "/v1", FSType: "cgroup", VFSOptions: "rw,cpu,cpuacct"},
			{Root: "/", Mountpoint: dir + "/v2", FSType: "cgroup2", VFSOptions: "rw"},
		}}
		if got := m.limitCPU(8000); got != want {
			t.Errorf("%v: %d, want %d", files, got, want)
		}
	}
}
