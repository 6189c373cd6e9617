package cgroup

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// LimitMemory lowers the total and the available bytes of the machine to what the control groups of this process allow.
func LimitMemory(total, available uint64) (uint64, uint64) {
	groups, _ := os.ReadFile("/proc/self/cgroup") // on an error, this process has no control group
	return membership{mountsAtStart(), string(groups)}.limitMemory(total, available)
}

// mountsAtStart is read once, not at each reading of the memory: on a machine with containers, the list of all mounts is long and slow.
var mountsAtStart = sync.OnceValue(func() []*mountinfo.Info { return ownMembership().mounts })

func (m membership) limitMemory(total, available uint64) (uint64, uint64) {
	machine := total
	for controller, f := range map[string]struct{ limit, usage, statPrefix string }{
		unified:  {"memory.max", "memory.current", ""},
		"memory": {"memory.limit_in_bytes", "memory.usage_in_bytes", "total_"},
	} {
		for _, dir := range m.path(controller) {
			limit := number(dir, f.limit)
			if limit == 0 || limit >= machine {
				continue
			}
			used, stat := number(dir, f.usage), words(filepath.Join(dir, "memory.stat"))
			for _, cache := range []string{"active_file", "inactive_file", "slab_reclaimable"} {
				n, _ := valueOf(stat, f.statPrefix+cache)
				used -= min(n, used)
			}
			total, available = min(total, limit), min(available, limit-min(used, limit))
		}
	}
	return total, available
}

// KillsAround returns the narrowest counter that covers this process and the control groups below base, which may be "".
func KillsAround(base string) KillCounter { return ownMembership().killsAround(base) }

func (m membership) killsAround(base string) KillCounter {
	dirs := m.path(unified)
	if at := slices.Index(dirs, base); at >= 0 {
		dirs = dirs[:at+1]
	}
	for _, dir := range slices.Backward(slices.Concat(dirs, m.path("memory"))) {
		for _, name := range []string{"memory.events", "memory.oom_control"} {
			path := filepath.Join(dir, name)
			if _, counts := valueOf(words(path), "oom_kill"); counts {
				return KillCounter(path)
			}
		}
	}
	return MachineKills
}

// HasMemoryLimit reports whether the kernel limits the memory of the group.
func (s *Group) HasMemoryLimit() bool { return s != nil && s.Limits.MemoryMB > 0 }

// CountsKills reports whether the group has a counter of its own. It is at 0 when Take returns the group.
func (s *Group) CountsKills() bool { return s != nil && s.hasMemory }

// TakeOomdKill reports whether systemd-oomd has killed the group's processes, which the kernel does not count. Such a group is not reused.
func (s *Group) TakeOomdKill() bool {
	if s == nil {
		return false
	}
	for _, mark := range []string{"user.oomd_ooms", "user.oomd_kill"} { // older versions set only the second
		_, err := unix.Getxattr(s.dir, mark, nil)
		if err == nil {
			s.killed.Store(true)
			return true
		}
	}
	return false
}

// Kills returns the counter of a group that CountsKills.
func (s *Group) Kills() KillCounter { return KillCounter(filepath.Join(s.dir, "memory.events")) }

// Count returns the number of kills so far, or 0 if it is unknown.
func (c KillCounter) Count() uint64 {
	n, _ := valueOf(words(string(c)), "oom_kill")
	return n
}

// ReachedLimitMB returns the memory limit of the counter's own group if the group has reached it, and otherwise 0. Its processes were then
// killed because a parent group or the machine had no memory left.
func (c KillCounter) ReachedLimitMB() int {
	dir := filepath.Dir(string(c))
	if n, _ := valueOf(words(string(c)), "oom"); n > 0 {
		return int(number(dir, "memory.max") >> 20)
	}
	const slack = 1 << 20 // version 1 has no such event, and the allocation that failed is not in its peak
	limit := number(dir, "memory.limit_in_bytes")
	if number(dir, "memory.max_usage_in_bytes")+slack >= limit {
		return int(limit >> 20)
	}
	return 0
}

// number returns the number in a file of a group, or 0 if it has none.
func number(dir, name string) (n uint64) {
	if all := words(filepath.Join(dir, name)); len(all) == 1 {
		n, _ = strconv.ParseUint(all[0], 10, 64)
	}
	return n
}

// valueOf returns the number that follows a key.
func valueOf(fields []string, key string) (uint64, bool) {
	at := slices.Index(fields, key)
	if at < 0 || at+1 == len(fields) {
		return 0, false
	}
	n, err := strconv.ParseUint(fields[at+1], 10, 64)
	return n, err == nil
}
