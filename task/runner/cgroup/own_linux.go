package cgroup

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/sys/mountinfo"
)

// membership says in which control groups a process is.
type membership struct {
	mounts []*mountinfo.Info // the mounted hierarchies of control groups
	groups string            // the text of /proc/self/cgroup
}

func ownMembership() membership {
	// Ignore read errors: this process then has no control group.
	mounts, _ := mountinfo.GetMounts(mountinfo.FSTypeFilter("cgroup", "cgroup2"))
	groups, _ := os.ReadFile("/proc/self/cgroup")
	return membership{mounts, string(groups)}
}

// unified stands for cgroup v2 in place of a controller of v1.
const unified = ""

func ownCgroup() (string, bool) {
	mount, below := ownMembership().find(unified)
	return filepath.Join(mount, below), mount != ""
}

// find returns the mount point of a controller, and the path of the process's group below it. Both are "" if there is none.
func (m membership) find(controller string) (mount, below string) {
	listed := func(list string) bool { return slices.Contains(strings.Split(list, ","), controller) }
	for _, hierarchy := range m.mounts {
		matches := hierarchy.FSType == "cgroup2"
		if controller != unified {
			matches = hierarchy.FSType == "cgroup" && listed(hierarchy.VFSOptions)
		}
		if !matches {
			continue
		}
		for line := range strings.SplitSeq(m.groups, "\n") {
			group := strings.SplitN(line, ":", 3) // id, controllers and path
			if len(group) < 3 || !listed(group[1]) {
				continue
			}
			if below, inside := strings.CutPrefix(group[2], strings.TrimSuffix(hierarchy.Root, "/")); inside {
				return hierarchy.Mountpoint, below
			}
		}
	}
	return "", ""
}

// path returns the folders of the process's group and of its parents, the outermost first.
func (m membership) path(controller string) (dirs []string) {
	dir, below := m.find(controller)
	if dir == "" {
		return nil
	}
	for step := range strings.SplitSeq(strings.TrimSuffix(below, "/"), "/") {
		dir = filepath.Join(dir, step)
		dirs = append(dirs, dir)
	}
	return dirs
}

// LimitCPU lowers a number of cores, in thousandths, to the CPU quotas of this process's control group and its parents.
func LimitCPU(milliCPU int) int { return ownMembership().limitCPU(milliCPU) }

func (m membership) limitCPU(milliCPU int) int {
	for controller, names := range map[string][]string{unified: {"cpu.max"}, "cpu": {"cpu.cfs_quota_us", "cpu.cfs_period_us"}} {
		for _, dir := range m.path(controller) {
			if quota, ok := readQuota(dir, names); ok {
				milliCPU = int(min(int64(milliCPU), quota))
			}
		}
	}
	return milliCPU
}

// readQuota returns the quota of a group in thousandths of a core. The named files have the allowed time and its period.
func readQuota(dir string, names []string) (milliCPU int64, ok bool) {
	var values []int64
	for _, name := range names {
		for _, word := range words(filepath.Join(dir, name)) {
			if n, _ := strconv.ParseInt(word, 10, 64); n > 0 { // "max" and -1 mean no quota
				values = append(values, n)
			}
		}
	}
	if len(values) != 2 {
		return 0, false
	}
	return max(1000*values[0]/values[1], 1), true
}
