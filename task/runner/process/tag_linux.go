package process

import (
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// A tag says which command has started a process that has left its session, and whose environment is hidden or overwritten, like that of
// ssh-agent or redis-server. It is the limit on file locks: every child inherits that, everybody can read it, and Linux has not used it
// since 2.4.25 (getrlimit(2)).

// tagBase keeps tags apart from limits that somebody has set, and fits a 32-bit system.
const tagBase = 1 << 30

// Tag marks a new command. A child that it has started already gets no tag, and neither does a command that may not have so high a limit.
func Tag(pid int) {
	tag := uint64(tagBase + pid)
	_ = unix.Prlimit(pid, unix.RLIMIT_LOCKS, &unix.Rlimit{Cur: tag, Max: unix.RLIM_INFINITY}, nil)
}

// TagOf returns the pid of the command from which a process descends, or 0 if that is unknown.
func TagOf(pid int) int {
	limits, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/limits") // empty if the process has ended
	_, rest, _ := strings.Cut(string(limits), "Max file locks")
	soft, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
	tag, _ := strconv.Atoi(soft) // 0 for "unlimited"
	return max(tag-tagBase, 0)
}
